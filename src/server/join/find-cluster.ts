// How a member without data finds its cluster: in --initial-cluster, in the DNS or at a discovery service; and whether
// that cluster is new or already runs. A member with data knows its cluster.

import { errorMessage, type ListedMember } from "../../platform/base/index.ts";
import {
  bootstrapError,
  type InitialMember,
  parseInitialCluster,
  type Resolved,
  type Settings,
} from "../../platform/config/index.ts";
import {
  type ClusterMember,
  computeClusterId,
  computeMemberId,
  initialMembers,
  type Sha1,
} from "../../store/membership/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import { type DiscoveryService, discoverCluster } from "./discover-cluster.ts";
import { type JoinDeps, type Joined, joinExisting, otherUrls } from "./join-existing.ts";
import { openDiscovery } from "./open-discovery.ts";
import type { RunningCluster } from "./peer-queries.ts";
import { rejectBootstrapped } from "./reject-bootstrapped.ts";
import { type LookupSrv, srvCluster } from "./srv-cluster.ts";

export interface BootstrapDeps extends JoinDeps {
  readonly lookupSrv: LookupSrv;
  readonly sha1: Sha1;
  /** Peer URLs of members that this one knew before it lost its data. */
  readonly knownPeerUrls?: readonly string[];
  /** The path of the file that lists them, for messages. */
  readonly peersFile?: string;
  /** Whether --initial-cluster-token differs from the token in the peers file, or undefined if that is unknown. */
  readonly isTokenChanged?: boolean | undefined;
}

export interface FoundCluster {
  readonly initialCluster: readonly ListedMember[];
  readonly initialClusterToken: string;
  /** The cluster runs already, and this member joins it. */
  readonly join?: Joined;
}

/**
 * @throws {ConfigError} for settings that contradict what was found
 * @throws {BootstrapError} if no cluster is found, or this member has no place in it
 */
export async function findCluster(resolved: Resolved, deps: BootstrapDeps): Promise<FoundCluster> {
  const { settings } = resolved;
  const discovery = await openDiscovery(settings);
  try {
    const initialCluster = await listedCluster(settings, deps, discovery !== undefined);
    const listedSettings = { ...resolved, settings: { ...settings, initialCluster } };
    const configError = await bootstrapError(listedSettings, deps.lookupHost);
    if (configError !== undefined) throw configError;
    const listed = initialCluster.map(asListed);
    if (settings.initialClusterState === "existing") {
      const { initialClusterToken } = settings;
      const join = await joinExisting(listed, settings.name, deps);
      return { initialCluster: listed, initialClusterToken, join };
    }
    const initialClusterToken = discovery?.token ?? settings.initialClusterToken;
    return await newCluster({ listed, initialClusterToken, discovery, own: settings.name }, deps);
  } finally {
    discovery?.close();
  }
}

/** Returns the members from the settings or DNS. If a discovery service is used, only this member is known yet. */
async function listedCluster(
  settings: Settings,
  deps: BootstrapDeps,
  isDiscovered: boolean,
): Promise<readonly InitialMember[]> {
  const { name, initialAdvertisePeerUrls, discoverySrv, discoverySrvName } = settings;
  if (isDiscovered) return [{ name, peerUrls: initialAdvertisePeerUrls }];
  if (discoverySrv === "") return settings.initialCluster;
  const found = await srvCluster(
    {
      domain: discoverySrv,
      serviceName: discoverySrvName,
      ownName: name,
      ownUrls: initialAdvertisePeerUrls.map(({ href }) => href),
    },
    deps,
  );
  return parseFound(clusterText(found));
}

interface NewCluster {
  readonly listed: readonly ListedMember[];
  readonly initialClusterToken: string;
  readonly discovery: DiscoveryService | undefined;
  /** This member's name. */
  readonly own: string;
}

async function newCluster(
  { listed, initialClusterToken, discovery, own }: NewCluster,
  deps: BootstrapDeps,
): Promise<FoundCluster> {
  const members = initialMembers(listed, { token: initialClusterToken, sha1: deps.sha1 });
  const memberId = members.find(({ name }) => name === own)!.id;
  const ownPeerUrls = listed.find(({ name }) => name === own)!.peerUrls;
  const newMember = { memberId, ownPeerUrls };
  const peerUrls = [...new Set([...otherUrls(listed, own), ...(deps.knownPeerUrls ?? [])])];
  if (discovery === undefined) {
    const isReplaced = (running: RunningCluster) =>
      hasOtherToken(running, { members, token: initialClusterToken }, deps);
    const hasResponse = await rejectBootstrapped({ ...newMember, peerUrls, isReplaced }, deps);
    // A member that lists others cannot serve without them, but this one would at once serve an empty cluster.
    if (!hasResponse && listed.length === 1 && peerUrls.length > 0 && deps.isTokenChanged !== true) {
      throw new BootstrapError(
        `Cannot start a new cluster: this member has lost its data, and none of the members in ${deps.peersFile} responds (${peerUrls.join(", ")}); start them and run "etcdctl init --replace ${own}", or restore a backup; to start an empty cluster on purpose, delete that file or set a new --initial-cluster-token`,
      );
    }
    return { initialCluster: listed, initialClusterToken };
  }
  await rejectBootstrapped({ ...newMember, peerUrls }, deps);
  const text = await discoverCluster({ memberId, registration: clusterText(listed) }, { ...deps, service: discovery });
  const found = parseFound(text).map(asListed);
  await rejectBootstrapped({ ...newMember, peerUrls: otherUrls(found, own) }, deps);
  return { initialCluster: found, initialClusterToken };
}

/** In the form of --initial-cluster: "name=url,name=url". */
function clusterText(members: readonly ListedMember[]): string {
  return members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`)).join(",");
}

function parseFound(text: string): readonly InitialMember[] {
  let members: readonly InitialMember[];
  try {
    members = parseInitialCluster(text);
  } catch (error) {
    throw new BootstrapError(`Cannot use the discovered cluster ${text}: ${errorMessage(error)}`);
  }
  const hrefs = members.flatMap(({ peerUrls }) => peerUrls.map(({ href }) => href));
  if (new Set(hrefs).size < hrefs.length) {
    throw new BootstrapError(`Cannot use the discovered cluster ${text}: it has duplicate url`);
  }
  return members;
}

function asListed({ name, peerUrls }: InitialMember): ListedMember {
  return { name, peerUrls: peerUrls.map(({ href }) => href) };
}

interface PlannedCluster {
  readonly members: readonly ClusterMember[];
  readonly token: string;
}

/**
 * Whether a running cluster is to be replaced by the planned one, which has a new token, rather than being this
 * member's own. A cluster does not store its token, but its ID and those of its first members derive from it.
 */
function hasOtherToken(
  running: RunningCluster,
  { members, token }: PlannedCluster,
  { sha1, isTokenChanged }: { readonly sha1: Sha1; readonly isTokenChanged?: boolean | undefined },
): boolean {
  const plannedIds = members.map(({ id }) => id);
  if (running.clusterId === computeClusterId(plannedIds, sha1)) return false;
  if (running.members.some(({ id, peerUrls }) => id === computeMemberId({ peerUrls, token }, sha1))) return false;
  // The IDs do not reveal the token of a restored cluster, or of one whose first members are gone. If the peers file
  // does not say whether the token changed, this member may start only if it has no quorum on its own. It then cannot
  // serve alone, and the running cluster rejects it.
  return isTokenChanged ?? members.length > 1;
}
