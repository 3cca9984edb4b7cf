// Existing data takes precedence over the settings for a first start. A machine that was started before it was
// configured would thus stay a cluster of one, and accept writes that no other machine sees.
import { includesUrl } from "../../platform/address/index.ts";
import { createCondition, type Finding, type ListedMember } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";

/** Compares the settings with the role of the data. Discovery may have made a proxy of a would-be member. */
export function compareRole({ name, proxy, discovery }: Settings, actual: "member" | "proxy"): Finding[] {
  const isIntended = actual === "member" ? proxy === "off" : proxy !== "off" || discovery !== "";
  return isIntended ? [] : [createCondition("role-differs", name, { actual })];
}

/** @param members - Those of a cluster that has never removed one, which would explain an outdated setting. */
export function compareCluster(settings: Settings, members: readonly ListedMember[]): Finding[] {
  const others = settings.initialCluster.filter(({ name }) => name !== settings.name);
  const isShared = others.some(({ name, peerUrls }) =>
    members.some((member) => member.name === name || peerUrls.some(({ href }) => includesUrl(member.peerUrls, href))),
  );
  if (isShared || others.length === 0 || members.length === 0 || settings.proxy !== "off") return [];
  return [createCondition("cluster-differs", settings.name, { peers: others.map(({ name }) => name) })];
}
