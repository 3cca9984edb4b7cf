// Compares the hash of a snapshot with the hashes that the voters of its cluster have at the same revision.
import { type CallOptions, ClientError, formatUpstreamError, type UnaryCaller } from "../../client/light/index.ts";
import { compareHashes, type DataHash, formatHexId, judgeHashes } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { withEndpoint } from "../connection.ts";
import { fetchHash } from "../observe/hashes.ts";
import { fetchHeader, findReadError } from "../observe/members.ts";
import { listClientUrls, type Source } from "./find-sources.ts";

export type Comparison =
  | { readonly kind: "verified" }
  /** `compacted` means that a compaction prevented the comparison, so a new snapshot may succeed. */
  | { readonly kind: "diverged" | "compacted" | "unknown"; readonly reason: string };

interface ComparisonOptions {
  /** The snapshot's hash and revision. */
  readonly own: DataHash;
  readonly revision: number;
  readonly configured: readonly string[];
  readonly signal: AbortSignal;
}

/**
 * Queries the voters until a majority agrees. A vote is attributed to the member ID in the response header, because an
 * endpoint may be a proxy.
 */
export async function compareWithMajority(
  source: Source,
  { own, revision, configured, signal }: ComparisonOptions,
): Promise<Comparison> {
  const { connect, failure, view } = source;
  if (failure !== undefined) return { kind: "unknown", reason: "its member had no quorum" };
  // A gRPC proxy may list only itself, without an ID.
  if (view === undefined || view.members.some(({ id }) => id === formatHexId(0n)))
    return { kind: "unknown", reason: `${source.endpoint} does not list the cluster's members` };
  const voters = view.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const findVoter = (header: Vote["header"]): string | undefined =>
    voters.find(
      (id) => id === formatHexId(header?.memberId ?? 0n) && view.clusterId === formatHexId(header?.clusterId ?? 0n),
    );
  const [votes, failures, queried] = [new Map<string, Vote>(), new Set<string>(), new Set<string>()];
  const findAgreed = () => judgeHashes([...votes.values()], Math.floor(voters.length / 2) + 1).majority[0]?.hash;
  const decided = new AbortController();
  const options = { ...connect.options, signal: AbortSignal.any([signal, decided.signal]) };
  const query = (endpoint: string): Promise<void> =>
    withEndpoint(connect, endpoint, async (caller) => {
      const header = await fetchHeader(caller, options);
      const id = findVoter(header);
      if (id === undefined || queried.has(id)) return;
      queried.add(id);
      const vote = await queryVote(caller, { header, own, revision, options });
      // A proxy may have switched to another member between the two calls.
      const voter = findVoter(vote.header);
      if (voter !== undefined) votes.set(voter, vote);
      if (findAgreed() !== undefined) decided.abort();
    }).catch((error: unknown) => {
      if (options.signal.aborted) return;
      if (!(error instanceof ClientError)) throw error;
      failures.add(`${endpoint}: ${formatUpstreamError(error)}`);
    });
  await Promise.all([...configured, ...listClientUrls(view.members, configured)].map(query));
  // The members may be reachable only through a proxy, which spreads connections that begin with Status.
  if (!options.signal.aborted) await Promise.all([...voters, ...voters].map(() => query(source.endpoint)));

  const verdict = compareHashes(own, findAgreed());
  if (verdict === "same") return { kind: "verified" };
  // A single member's snapshot is never discarded as diverged, because no other member could supply a better one.
  if (verdict === "different" && voters.length > 1)
    return { kind: "diverged", reason: "its data differs from that of the majority" };
  const { same = [], different, unknown } = Object.groupBy(votes.values(), ({ hash }) => compareHashes(own, hash));
  if (unknown) return { kind: "compacted", reason: "the members were compacted at another revision than the snapshot" };
  const summary = `${same.length} of ${voters.length} voting members confirmed its hash`;
  const differing = different ? [`${different.length} reported another one`] : [];
  return { kind: "unknown", reason: [summary, ...differing, ...failures].join("; ") };
}

interface Vote {
  readonly header: etcdserverpb.ResponseHeader | undefined;
  /** Absent if the member has compacted the revision. */
  readonly hash?: DataHash;
}

async function queryVote(
  caller: UnaryCaller,
  { header, own, revision, options }: Vote & { own: DataHash; revision: number; options: CallOptions },
): Promise<Vote> {
  if ((header?.revision ?? 0) < revision && (await findReadError(caller, options)) === undefined) {
    header = await fetchHeader(caller, options);
    // The member has caught up and still lacks the revision, so it votes with a value that no snapshot has.
    if (header.revision < revision) return { header, hash: { ...own, value: -1 } };
  }
  return fetchHash(caller, { ...options, revision }).catch((error: unknown) => {
    if (error instanceof ClientError && error.message.includes("has been compacted")) return { header };
    throw error;
  });
}
