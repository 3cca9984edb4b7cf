// Rules for members without data: a member that restarts ignores how it was bootstrapped.

import { type EtcdUrl, findUnmatchedUrl, type LookupHost } from "../../address/index.ts";
import type { ConfigError } from "../config-error.ts";
import { type Resolved, ruleViolation } from "./rule.ts";

/**
 * Returns the first reason why this member cannot bootstrap, or undefined. Call it only if the data directory has no
 * member, and after discovery, if used, has filled in the initial cluster. The advertised URLs may differ from those in
 * initial-cluster as long as `lookup` resolves them to the same addresses.
 */
export async function bootstrapError(resolved: Resolved, lookup: LookupHost): Promise<ConfigError | undefined> {
  const { settings } = resolved;
  const { name, initialCluster } = settings;
  if (initialCluster.length === 0) {
    const reason = "initial cluster unset and no discovery URL found";
    return ruleViolation(resolved, ["initialCluster"], { reason });
  }
  const own = initialCluster.find((member) => member.name === name);
  if (own === undefined) {
    const reason = `couldn't find local name "${name}" in the initial cluster configuration`;
    const allowed = `one of ${initialCluster.map((member) => member.name).join(", ")}`;
    return ruleViolation(resolved, ["name", "initialCluster"], { reason, allowed });
  }
  if (settings.initialClusterState === "existing") return undefined;
  return advertisedMismatch(resolved, { own: own.peerUrls, lookup });
}

async function advertisedMismatch(
  resolved: Resolved,
  { own, lookup }: { own: readonly EtcdUrl[]; lookup: LookupHost },
): Promise<ConfigError | undefined> {
  const advertised = resolved.settings.initialAdvertisePeerUrls;
  const { name } = resolved.settings;
  const formatUrls = (urls: readonly EtcdUrl[]) => urls.map((url) => url.href).join(",");
  const findUnmatched = (urls: readonly EtcdUrl[], others: readonly EtcdUrl[]) =>
    findUnmatchedUrl(
      urls.map(({ href }) => href),
      { among: others.map(({ href }) => href), lookup: (host) => lookup(host).catch(() => []) },
    );
  const missing = await findUnmatched(own, advertised);
  if (missing !== undefined) {
    const reason = `--initial-cluster has ${name}=${missing} but missing from --initial-advertise-peer-urls=${formatUrls(advertised)}`;
    const allowed = `${formatUrls(own)}, as in initial-cluster`;
    return ruleViolation(resolved, ["initialAdvertisePeerUrls", "initialCluster"], { reason, allowed });
  }
  const surplus = await findUnmatched(advertised, own);
  if (surplus === undefined) return undefined;
  const reason = `--initial-advertise-peer-urls has ${surplus} but missing from --initial-cluster=${name}=${formatUrls(own)}`;
  const allowed = `${formatUrls(own)}, as in initial-cluster`;
  return ruleViolation(resolved, ["initialAdvertisePeerUrls", "initialCluster"], { reason, allowed });
}
