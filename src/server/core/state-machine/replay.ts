// Applies log entries to a store outside a running member, with the same code that a member uses.

import { type Clock, etcdError, etcdVersion, type Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import { type Entry, emptyConfState } from "../../../raft/index.ts";
import { SimpleTokens } from "../../../store/auth/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { MembershipStore } from "../../../store/membership/index.ts";
import { EntryApplier } from "../consensus/entry-applier.ts";
import { Proposals } from "../consensus/proposals.ts";
import { Cluster } from "../membership/cluster.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import { LiveState } from "./live-state.ts";
import { loadState, type StateOptions } from "./load-state.ts";

interface ReplayDeps {
  readonly identity: MemberIdentity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: EtcdMetrics;
  /** The settings of the member, if they are known. */
  readonly options?: Omit<StateOptions, "clock">;
  /** Returns the hash in Base64, for entries of 3.4 members. */
  hashPassword(password: string): Promise<string>;
}

/** The effect of an entry on keys, leases and users does not depend on a member's settings. */
const settings = {
  electionTimeoutMs: 1_000,
  heartbeatIntervalMs: 100,
  leaseCheckpoint: false,
  leaseCheckpointPersist: false,
  pageCacheBytesMax: 256 << 20,
  compactionBatchRecords: 1_000,
  compactionPauseMs: 0,
  learnersMax: 1,
};

/**
 * Applies and commits the entries, which must follow the backend's consistent index.
 * @throws {ApplyError} naming the entry that failed; the backend must then be discarded
 */
export async function replayEntries(
  { backend, entries }: { readonly backend: Backend; readonly entries: readonly Entry[] },
  deps: ReplayDeps,
): Promise<{ readonly revision: number; readonly membership: MembershipStore }> {
  const { clock } = deps;
  const loaded = await loadState(backend, { ...(deps.options ?? settings), clock });
  const { membership, store } = loaded;
  const cluster = new Cluster({ ...deps, membership, expected: [], ownVersion: etcdVersion });
  const tokens = new SimpleTokens({ clock, ttlMs: 0 });
  const state = new LiveState(loaded, { ...deps, cluster, tokens, quotaBytes: -1 });
  const { index } = backend.consistentIndex;
  const done = Promise.withResolvers<void>();
  const ignore = (): void => undefined;
  const applier = new EntryApplier({
    ...deps,
    state,
    proposals: new Proposals({ clock, timeoutError: () => etcdError("Timeout"), lost: ignore }),
    consistentIndex: index,
    appliedIndex: index,
    backendBacklogBytesMax: 64 << 20,
    hooks: {
      confChange: (entry, isNew) =>
        cluster.applyConfChange(entry, { isNew, learners: [], apply: () => emptyConfState }),
      applied: (applied) => {
        if (applied === index + entries.length) done.resolve();
      },
      failed: done.reject,
      spaceExhausted: ignore,
      // The member that opens the store removes the compacted data.
      compacted: ignore,
      raised: ignore,
      took: ignore,
    },
  });
  applier.enqueue(entries);
  if (entries.length > 0) await done.promise;
  await store.close();
  await backend.commit();
  return { revision: store.currentRevision, membership };
}
