// How a member without data would find its cluster, and whether existing data contradicts those settings.
import { findKnownMembers } from "../../admin/observe/known-members.ts";
import type { Finding } from "../../platform/base/index.ts";
import { bootstrapError, type LookupHost, type RunResolution, type Settings } from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { peersFilePath } from "../../store/datadir/layout/index.ts";
import { compareCluster, compareRole } from "../process/index.ts";
import { finding } from "./catalog.ts";
import { errorToFinding } from "./setting-findings.ts";

const about = "--initial-cluster";

/** @param holds - Contents of the data directory; undefined if unknown. */
export async function examineBootstrap(
  resolution: RunResolution,
  holds: string | undefined,
  lookup: LookupHost,
): Promise<Finding[]> {
  const { settings } = resolution;
  if (holds === "proxy" || (holds === "empty" && settings.proxy !== "off")) {
    return [finding("bootstrap-proxy", settings.proxyEndpoints.length > 0 ? "--proxy-endpoints" : about)];
  }
  if (holds !== "empty") {
    const mismatches = holds === "member" ? [...compareRole(settings, holds), ...(await examineCluster(settings))] : [];
    return mismatches.length > 0 ? mismatches : [finding("bootstrap-ignored", about)];
  }
  const discovery = ["discovery", "discoverySrv"] as const;
  if (discovery.some((name) => settings[name] !== "") || settings.discoveryEndpoints.length > 0) {
    return [finding("bootstrap-discovery", about)];
  }
  const error = await bootstrapError(resolution, lookup);
  if (error !== undefined) return [errorToFinding(error)];
  return [...(await examineHosts(resolution, lookup)), ...examineMembers(resolution)];
}

/** Finding the members may open the store, so it is done only if the cluster began as this member alone. */
async function examineCluster(settings: Settings): Promise<Finding[]> {
  if (settings.initialCluster.length < 2 || (await pathExists(peersFilePath(settings.dataDir)))) return [];
  const { isSoleFounder } = await import("../../store/datadir/index.ts");
  if (!(await isSoleFounder(settings).catch(() => false))) return [];
  return compareCluster(settings, (await findKnownMembers(settings)).members);
}

async function examineHosts({ settings }: RunResolution, lookup: LookupHost): Promise<Finding[]> {
  const hosts = new Set(
    settings.initialCluster
      .flatMap(({ peerUrls }) => peerUrls)
      .flatMap((url) => (url.kind === "tcp" ? [url.host] : [])),
  );
  const findings = await Promise.all(
    [...hosts].map(async (host): Promise<Finding[]> => {
      const addresses = await lookup(host).catch((): readonly string[] => []);
      if (addresses.length > 0) return [];
      return [finding("bootstrap-host-unresolved", about, { host })];
    }),
  );
  return findings.flat();
}

function examineMembers({ settings }: RunResolution): Finding[] {
  const count = settings.initialCluster.length;
  if (settings.initialClusterState === "existing") {
    if (count === 1) return [finding("bootstrap-join-alone", about)];
    return [finding("bootstrap-join", about, { others: count - 1 })];
  }
  if (count === 1) return [finding("bootstrap-single", about)];
  if (count % 2 === 0) {
    return [finding("bootstrap-even", about, { members: count, tolerated: count / 2 - 1 })];
  }
  return [finding("bootstrap-new", about, { members: count })];
}
