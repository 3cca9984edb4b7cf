// --force-new-cluster: the other members are permanently lost, and this one continues alone with all its data.
import { assert, formatHexId, type Logger } from "../../../platform/base/index.ts";
import {
  type ConfState,
  type Entry,
  EntryType,
  isMember,
  membershipFrom,
  type PersistedState,
} from "../../../raft/index.ts";
import { raiseEntryData } from "../../../store/apply/index.ts";
import { type ConfigurationChange, encodeConfChange } from "../../../store/membership/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import { lastConfState } from "./log-and-store.ts";
import { StartError } from "./start-error.ts";

interface ForceOptions {
  /** The store contains the log up to here, so these entries are committed even if the log does not say so. */
  readonly storeIndex: number;
  /** The peer URLs with which this member is added if it is missing from the configuration in its own log. */
  readonly peerUrls: readonly string[];
  /** A recovery raises the revision. Upstream's flag does not. */
  readonly raisesRevision: boolean;
  /** Whether the member was removed. A removed ID can never rejoin. */
  isRemoved(id: bigint): boolean;
  /** Returns true if a change was accepted when it was applied. `learners` are the learners before the change. */
  wasMade(change: raftpb.ConfChange, learners: readonly bigint[]): boolean;
  readonly logger: Logger;
}

/**
 * Appends committed configuration changes that make this member a voter and remove all others (etcd:
 * createConfigChangeEnts). They are applied like any other change. The log of a single member is not changed.
 *
 * Entries not known to be committed are kept, as if this member had won an election: the lost members may have
 * acknowledged them. Only the first uncommitted membership change and the entries after it are replaced.
 *
 * Everything is one append. After a crash in the middle the log either ends with these changes or is unchanged, at most
 * with some of them not committed; a new start with the same setting then repeats it.
 *
 * @throws {StartError} if this member was removed from the cluster: its ID cannot be reused.
 */
export async function forceNewCluster(log: OpenedLog, options: ForceOptions): Promise<OpenedLog> {
  const { persisted, wal } = log;
  const { memberId } = log.identity;
  const kept = keptPart(persisted, options.storeIndex);
  const confState = lastConfState(
    kept,
    (change, { index, learners }) => index > options.storeIndex || options.wasMade(change, learners),
  );
  const changes = changesToAlone(memberId, confState, options);
  if (changes.length === 0) {
    options.logger.info("forcing a new cluster changes nothing: this member is alone", {
      "local-member-id": formatHexId(memberId),
    });
    return log;
  }
  if (options.isRemoved(memberId)) {
    throw new StartError(
      `Cannot force a new cluster: member ${formatHexId(memberId)} was removed from its cluster, and its ID cannot be reused; restore a snapshot into an empty directory instead`,
    );
  }
  const { term, vote, commit } = kept.hardState;
  const encode = (change: ConfigurationChange): Buffer => raftpb.ConfChange.encode(encodeConfChange(change, 0n));
  // The raise comes first, so that no crash leaves this member alone without it. A repeated raise does no harm.
  const added = [
    ...(options.raisesRevision ? [{ type: EntryType.normal, data: raiseEntryData }] : []),
    ...changes.map((change) => ({ type: EntryType.confChange, data: encode(change) })),
  ].map((content, n): Entry => ({ term, index: commit + 1 + n, ...content }));
  options.logger.warn("forcing a new cluster with only this member", {
    "local-member-id": formatHexId(memberId),
    "commit-index": commit,
    "discarded-entries": persisted.entries.length - kept.entries.length,
    "removed-member-ids": changes.flatMap((c) => (c.kind === "remove" ? [formatHexId(c.id)] : [])),
  });
  const hardState = { term, vote, commit: commit + added.length };
  await wal.append({ entries: added, hardState });
  return { ...log, persisted: { ...kept, hardState, entries: [...kept.entries, ...added] } };
}

/** The part of the log to keep, all of it marked as committed. */
function keptPart(persisted: PersistedState, storeIndex: number): PersistedState {
  const known = Math.max(persisted.hardState.commit, storeIndex);
  const change = persisted.entries.find(({ index, type }) => index > known && type !== EntryType.normal);
  const commit = change === undefined ? Math.max(known, findLastIndex(persisted)) : change.index - 1;
  const entries = persisted.entries.filter(({ index }) => index <= commit);
  const end = (persisted.snapshot?.metadata.index ?? 0) + entries.length;
  assert(end === commit, "the log holds everything that is committed");
  return { ...persisted, entries, hardState: { ...persisted.hardState, commit } };
}

function findLastIndex({ entries, snapshot }: PersistedState): number {
  return entries.at(-1)?.index ?? snapshot?.metadata.index ?? 0;
}

/** Lists the changes that leave only this member. It becomes a voter first, as a configuration needs a voter. */
function changesToAlone(own: bigint, confState: ConfState, { peerUrls }: ForceOptions): ConfigurationChange[] {
  const changes: ConfigurationChange[] = [];
  const membership = membershipFrom(confState);
  if (!isMember(membership, own)) {
    const member = { id: own, name: "", peerUrls, clientUrls: [], isLearner: false };
    changes.push({ kind: "add", member });
  } else if (membership.learners.has(own)) {
    changes.push({ kind: "promote", id: own });
  }
  const everyone = [...confState.voters, ...confState.votersOutgoing, ...confState.learners];
  const others = [...new Set(everyone)].filter((id) => id !== own);
  return [...changes, ...others.map((id) => ({ kind: "remove", id }) as const)];
}
