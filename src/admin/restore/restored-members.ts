// The members of a restored cluster: which they are, and their entry in the settings.

import { isSameUrlList } from "../../platform/address/index.ts";
import { errorMessage, type ListedMember } from "../../platform/base/index.ts";
import { parseInitialCluster, type Settings } from "../../platform/config/index.ts";
import { invalidArgument } from "../error.ts";
import { usesDiscovery } from "../init/operator-settings.ts";
import { describeMembersSource, type KnownMembers } from "../observe/known-members.ts";
import { editSettings, type MachineConfig } from "../settings/machine-config.ts";

/** Formats the members as for `--initial-cluster`. They are sorted, so that equal lists give equal text. */
export function formatMembers(members: readonly ListedMember[]): string {
  return members
    .flatMap(({ name, peerUrls }) => (name === "" ? [] : peerUrls.map((url) => `${name}=${url}`)))
    .sort()
    .join(",");
}

/** @throws {AdminError} */
export function parseMembers(text: string): ListedMember[] {
  try {
    return toRestored(parseInitialCluster(text));
  } catch (error) {
    throw invalidArgument(`--initial-cluster: ${errorMessage(error)}`, { cause: error });
  }
}

function toRestored(members: Settings["initialCluster"]): ListedMember[] {
  return members.map(({ name, peerUrls }) => ({ name, peerUrls: peerUrls.map(({ href }) => href) }));
}

/**
 * The current voters that have started: a learner, or a machine that never joined, must not count for the quorum.
 * @throws {AdminError} if this machine's member is not one of them
 */
export function selectMembers(settings: Settings, { members, source }: KnownMembers): ListedMember[] {
  const voters = members.filter(({ isLearner, name }) => !isLearner && name !== "");
  const peerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  const own = formatMembers([{ name: settings.name, peerUrls }]);
  if (voters.some((member) => member.name === settings.name && isSameUrlList(member.peerUrls, peerUrls))) return voters;
  // A single member may have been given another address or name in its settings alone.
  if (members.length === 1 && formatMembers(toRestored(settings.initialCluster)) === own && isLocal(source)) {
    return [{ name: settings.name, peerUrls }];
  }
  const listed = voters.length === 0 ? "no members" : formatMembers(voters);
  throw invalidArgument(
    `${describeMembersSource(source)} lists ${listed}, without ${own}; name the members to restore with --initial-cluster m1=http://10.0.0.1:2380,...`,
  );
}

function isLocal(source: KnownMembers["source"]): boolean {
  return source.kind !== "member" || source.isLocal;
}

export function isConfigured({ initialCluster }: Settings, members: readonly ListedMember[]): boolean {
  return formatMembers(toRestored(initialCluster)) === formatMembers(members);
}

/**
 * Sets ETCD_INITIAL_CLUSTER, unless the file configures discovery, which cannot be combined with it.
 * @returns the written settings, or undefined if nothing was changed
 * @throws {Error}
 */
export async function writeMembers(
  file: string,
  { settings, members }: { readonly settings: Settings; readonly members: readonly ListedMember[] },
): Promise<MachineConfig | undefined> {
  if (isConfigured(settings, members) || settings.initialCluster.length === 0) return undefined;
  if (usesDiscovery(settings)) return undefined;
  const config = await editSettings(file, new Map([["ETCD_INITIAL_CLUSTER", formatMembers(members)]]));
  await config.write();
  return config;
}
