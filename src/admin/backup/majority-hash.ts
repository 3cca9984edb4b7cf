// Compares the hash of a snapshot with the hashes that the voters of its cluster have at the same revision.
import { type CallOptions, ClientError, formatUpstreamError, type UnaryCaller } from "../../client/light/index.ts";
import { formatHexId } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { withEndpoint } from "../connection.ts";
import { checkQuorum, listClientUrls, type Source } from "./find-sources.ts";
import { hashMsMax } from "./limits.ts";

const { HashKV, Status } = services["etcdserverpb.Maintenance"];

/** Hashes are comparable only if their compact revisions are equal. */
export interface Hash {
  readonly hash: number;
  readonly compactRevision: number;
}

/** A member votes `absent` if it has applied everything that was committed and still lacks the revision. */
type Vote = Hash | "compacted" | "absent";

interface Votes {
  readonly voters: number;
  /** Each voter has at most one vote. */
  readonly votes: readonly Vote[];
  readonly failures: readonly string[];
}

export type Comparison =
  | { readonly kind: "verified" }
  /** `compacted` means that a compaction prevented the comparison, so a new snapshot may succeed. */
  | { readonly kind: "diverged" | "compacted" | "unknown"; readonly reason: string };

export function compareWithMajority(own: Hash, { voters, votes, failures }: Votes): Comparison {
  const majority = findMajority(votes, voters);
  if (majority !== undefined && isSame(majority, own)) return { kind: "verified" };
  const isComparable = (vote: Vote): boolean =>
    vote === "absent" || (vote !== "compacted" && vote.compactRevision === own.compactRevision);
  // A single member's snapshot is never discarded as diverged, because no other member could supply a better one.
  if (majority !== undefined && isComparable(majority) && voters > 1) {
    return { kind: "diverged", reason: "its data differs from that of the majority" };
  }
  if (!votes.every(isComparable)) {
    return { kind: "compacted", reason: "the members were compacted at another revision than the snapshot" };
  }
  const agreeing = votes.filter((vote) => isSame(vote, own)).length;
  const summary = voters === 0 ? [] : [`${agreeing} of ${voters} voting members confirmed its hash`];
  const differing = votes.length > agreeing ? [`${votes.length - agreeing} reported another one`] : [];
  return { kind: "unknown", reason: [...summary, ...differing, ...failures].join("; ") };
}

function isSame(a: Vote, b: Vote): boolean {
  if (typeof a === "string" || typeof b === "string") return a === b;
  return a.hash === b.hash && a.compactRevision === b.compactRevision;
}

function findMajority(votes: readonly Vote[], voters: number): Vote | undefined {
  return votes.find((vote) => 2 * votes.filter((other) => isSame(vote, other)).length > voters);
}

interface VoteOptions {
  readonly revision: number;
  readonly configured: readonly string[];
  readonly signal: AbortSignal;
}

/**
 * Queries the voters until a majority agrees. A vote is attributed to the member ID in the response header, because an
 * endpoint may be a proxy.
 */
export async function collectVotes(source: Source, { revision, configured, signal }: VoteOptions): Promise<Votes> {
  const { connect, failure, view } = source;
  if (failure !== undefined) return { voters: 0, votes: [], failures: ["its member had no quorum"] };
  // A gRPC proxy may list only itself, without an ID.
  if (view === undefined || view.members.some(({ id }) => id === formatHexId(0n)))
    return { voters: 0, votes: [], failures: [`${source.endpoint} does not list the cluster's members`] };
  const voters = view.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const findVoter = (header: etcdserverpb.ResponseHeader | undefined): string | undefined =>
    voters.find(
      (id) => id === formatHexId(header?.memberId ?? 0n) && view.clusterId === formatHexId(header?.clusterId ?? 0n),
    );
  const [votes, failures, queried] = [new Map<string, Vote>(), new Set<string>(), new Set<string>()];
  const decided = new AbortController();
  const options = { ...connect.options, signal: AbortSignal.any([signal, decided.signal]) };
  const query = (endpoint: string): Promise<void> =>
    withEndpoint(connect, endpoint, async (caller) => {
      const header = await queryHeader(caller, options);
      const id = findVoter(header);
      if (id === undefined || queried.has(id)) return;
      queried.add(id);
      const cast = await queryVote(caller, { header, revision, options });
      // A proxy may have switched to another member between the two calls.
      const voter = findVoter(cast.header);
      if (voter !== undefined) votes.set(voter, cast.vote);
      if (findMajority([...votes.values()], voters.length) !== undefined) decided.abort();
    }).catch((error: unknown) => {
      if (options.signal.aborted) return;
      if (!(error instanceof ClientError)) throw error;
      failures.add(`${endpoint}: ${formatUpstreamError(error)}`);
    });
  await Promise.all([...configured, ...listClientUrls(view.members, configured)].map(query));
  // The members may be reachable only through a proxy, which spreads connections that begin with Status.
  if (!options.signal.aborted) await Promise.all([...voters, ...voters].map(() => query(source.endpoint)));
  return { voters: voters.length, votes: [...votes.values()], failures: [...failures] };
}

type Header = etcdserverpb.ResponseHeader | undefined;

async function queryHeader(caller: UnaryCaller, options: CallOptions): Promise<Header> {
  return (await caller.unary(Status, etcdserverpb.StatusRequest.create({}), options)).header;
}

async function queryVote(
  caller: UnaryCaller,
  { header, revision, options }: { header: Header; revision: number; options: CallOptions },
): Promise<{ readonly header: Header; readonly vote: Vote }> {
  // A linearizable read waits until the member has caught up.
  if ((header?.revision ?? 0) < revision && (await checkQuorum(caller, options)) === undefined) {
    header = await queryHeader(caller, options);
    if ((header?.revision ?? 0) < revision) return { header, vote: "absent" };
  }
  const hashAt = (at: number): Promise<etcdserverpb.HashKVResponse> =>
    caller.unary(HashKV, etcdserverpb.HashKVRequest.create({ revision: BigInt(at) }), {
      ...options,
      timeoutMs: hashMsMax,
    });
  try {
    // An idle cluster may be compacted at its current revision, which can then only be hashed as revision 0.
    const current = header?.revision === revision ? await hashAt(0) : undefined;
    const response = current?.header?.revision === revision ? current : await hashAt(revision);
    return { header: response.header, vote: { hash: response.hash, compactRevision: response.compactRevision } };
  } catch (error) {
    if (error instanceof ClientError && error.message.includes("has been compacted"))
      return { header, vote: "compacted" };
    throw error;
  }
}
