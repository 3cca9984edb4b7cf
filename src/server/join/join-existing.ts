// --initial-cluster-state existing: a member without data takes the place that `member add` has created for it.
import { type Clock, formatHexId, type ListedMember, type Logger } from "../../platform/base/index.ts";
import { etcdVersion, type LookupHost } from "../../platform/config/index.ts";
import { type ClusterMember, compareMinors, parseVersion } from "../../store/membership/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import { matchMembers } from "./match-members.ts";
import { type BootstrapQueries, queryAll, type RunningCluster } from "./peer-queries.ts";
import { AddressBook } from "./same-urls.ts";

/** Timeout for a member's response (etcd: GetClusterFromRemotePeers). */
const responseTimeoutMs = 10_000;
/** How long the host names of peer URLs may take to resolve (etcd: ValidateClusterAndAssignIDs). */
const retryForMs = 30_000;
/** The oldest cluster version that this member supports. */
const clusterVersionMin = "3.0.0";

export interface JoinDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly peers: BootstrapQueries;
  readonly lookupHost: LookupHost;
}

/** The cluster to join, and this member's identity in it. */
export interface Joined extends RunningCluster {
  readonly memberId: bigint;
}

/** @throws {BootstrapError} that names what does not match */
export async function joinExisting(listed: readonly ListedMember[], own: string, deps: JoinDeps): Promise<Joined> {
  const { clock, logger, peers, lookupHost } = deps;
  const peerUrls = otherUrls(listed, own);
  const cluster = await fetchCluster(peerUrls, deps);
  const addresses = new AddressBook({ lookupHost, clock, logger, retryForMs });
  const members = await matchMembers(listed, cluster.members, addresses);
  const member = members.get(own);
  if (member === undefined) throw new BootstrapError(`Cannot join the cluster: ${own} is not listed`);
  rejectStarted(member);
  await checkVersion(peerUrls, { logger, peers });
  return { ...cluster, memberId: member.id };
}

/** The peer URLs of all other members, in order. */
export function otherUrls(listed: readonly ListedMember[], own: string): string[] {
  return listed
    .filter(({ name }) => name !== own)
    .flatMap(({ peerUrls }) => peerUrls)
    .sort();
}

async function fetchCluster(peerUrls: readonly string[], { logger, peers }: JoinDeps): Promise<RunningCluster> {
  if (peerUrls.length === 0) {
    throw new BootstrapError(
      "Cannot join the cluster: --initial-cluster lists no other member; it must list all members, each under a unique name, as `etcdctl member add` prints them",
    );
  }
  const responses = await queryAll({
    peerUrls,
    subject: "the members of the cluster",
    logger,
    query: (url) => peers.members(url, responseTimeoutMs),
  });
  const cluster = responses.find(({ members }) => members.length > 0);
  if (cluster !== undefined) return cluster;
  throw new BootstrapError(
    `Cannot join the cluster: cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs (${peerUrls.join(", ")})`,
  );
}

/**
 * The others rely on what a member has acknowledged. A member that has lost its data may not continue with the same ID,
 * as it could vote twice in a term, or for a leader that lacks committed entries.
 */
function rejectStarted({ id, name, clientUrls }: ClusterMember): void {
  if (clientUrls.length === 0) return;
  throw new BootstrapError(
    `Cannot join the cluster: member ${formatHexId(id)} (${name}) has already been bootstrapped, with data that is not in this data directory; restore the data, or run "etcdctl init --replace ${name}"; if this is another member, give it a unique name (--name) and add it with "etcdctl cluster grow"`,
  );
}

async function checkVersion(
  peerUrls: readonly string[],
  { logger, peers }: Pick<JoinDeps, "logger" | "peers">,
): Promise<void> {
  const responses = await queryAll({
    peerUrls,
    subject: "the cluster's version",
    logger,
    query: (url) => peers.clusterVersion(url, responseTimeoutMs),
  });
  const versions = responses.flatMap((text) => parseVersion(text) ?? []);
  const [oldest, newest] = [parseVersion(clusterVersionMin)!, parseVersion(etcdVersion)!];
  const incompatible = versions.find((v) => compareMinors(v, oldest) < 0 || compareMinors(v, newest) > 0);
  if (incompatible === undefined && versions.length > 0) return;
  const found = responses.length === 0 ? "no member reports its version" : `it is at ${responses[0]}`;
  throw new BootstrapError(
    `Cannot join the cluster: incompatible with current running cluster: ${found}; expected ${oldest.major}.${oldest.minor} to ${newest.major}.${newest.minor}`,
  );
}
