// Rules for members without data: a member that restarts ignores how it was bootstrapped.
import type { ConfigError } from "../config-error.ts";
import type { EtcdUrl } from "../values/etcd-url.ts";
import { type Resolved, ruleViolation } from "./rule.ts";

/** The addresses of a host name; without any, it rejects or returns an empty list. */
export type LookupHost = (host: string) => Promise<readonly string[]>;

/**
 * The first reason why this member cannot bootstrap, or undefined. For a data directory without a member, with the
 * initial cluster that discovery has found, if any. Advertised URLs may be written differently than in initial-cluster
 * if `lookup` shows that their hosts are the same machine.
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
  if (formatUrls(own) === formatUrls(advertised)) return undefined;
  const ownKeys = await addressKeys(own, lookup);
  const advertisedKeys = await addressKeys(advertised, lookup);
  const missing = own.find((_, at) => !advertisedKeys.includes(ownKeys[at]!));
  if (missing !== undefined) {
    const reason = `--initial-cluster has ${name}=${missing.href} but missing from --initial-advertise-peer-urls=${formatUrls(advertised)}`;
    const allowed = `${formatUrls(own)}, as in initial-cluster`;
    return ruleViolation(resolved, ["initialAdvertisePeerUrls", "initialCluster"], { reason, allowed });
  }
  const surplus = advertised.find((_, at) => !ownKeys.includes(advertisedKeys[at]!));
  if (surplus === undefined) return undefined;
  const reason = `--initial-advertise-peer-urls has ${surplus.href} but missing from --initial-cluster=${name}=${formatUrls(own)}`;
  const allowed = `${formatUrls(own)}, as in initial-cluster`;
  return ruleViolation(resolved, ["initialAdvertisePeerUrls", "initialCluster"], { reason, allowed });
}

/** URLs with each host replaced by its first address in order, so that a name and its address are equal. */
function addressKeys(urls: readonly EtcdUrl[], lookup: LookupHost): Promise<string[]> {
  return Promise.all(
    urls.map(async (url) => {
      if (url.kind === "unix") return url.href;
      const addresses = await lookup(url.host).catch((): readonly string[] => []);
      return `${url.scheme}://${[...addresses].sort()[0] ?? url.host}:${url.port}`;
    }),
  );
}
