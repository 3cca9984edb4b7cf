import type { Clock } from "../../../platform/base/index.ts";
import { type Alarms, loadAlarms } from "../../../store/alarm/index.ts";
import { type AuthStore, loadAuthStore } from "../../../store/auth/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { type Lessor, loadLessor } from "../../../store/lease/index.ts";
import { isNewer, loadMembership, type MembershipStore, type WriteListener } from "../../../store/membership/index.ts";
import { openStore, type Store } from "../../../store/mvcc/index.ts";
import { loadV2Store, unixNs, type V2Store } from "../../../store/v2store/index.ts";
import type { MemberOptions } from "../options/member-options.ts";

/** All replicated state, and the backend that stores it. */
export interface LoadedState {
  readonly backend: Backend;
  readonly membership: MembershipStore;
  readonly store: Store;
  readonly lessor: Lessor;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  readonly v2: V2Store;
}

export interface StateOptions
  extends Pick<
    MemberOptions,
    | "electionTimeoutMs"
    | "heartbeatIntervalMs"
    | "leaseCheckpoint"
    | "leaseCheckpointPersist"
    | "pageCacheBytesMax"
    | "v2HistoryBytesMax"
    | "compactionBatchRecords"
    | "compactionPauseMs"
    | "learnersMax"
  > {
  readonly clock: Clock;
}

/** Options that differ between loads. */
export type LoadOptions = Pick<StateOptions, "pageCacheBytesMax">;

/**
 * Loads the state from the backend.
 * @throws {BackendError | CorruptPageError | ProtobufError | MembershipFormatError}
 */
export async function loadState(backend: Backend, options: StateOptions): Promise<LoadedState> {
  const { clock, learnersMax } = options;
  const v2 = await loadV2Store({ backend, nowNs: () => unixNs(clock), historyBytesMax: options.v2HistoryBytesMax });
  const onWrite: WriteListener = (action, path) => v2.countClusterWrite(action, path);
  const membership = await loadMembership({ backend, learnersMax, onWrite });
  const alarms = await loadAlarms(backend);
  const auth = await loadAuthStore(backend, clock);
  const lessor = await loadLessor({
    backend,
    clock,
    minTtlSeconds: minLeaseTtlSeconds(options),
    checkpointing: options.leaseCheckpoint,
    // As in upstream etcd, the setting matters only up to cluster version 3.5.
    persistsCheckpoints: () => options.leaseCheckpointPersist || isNewer(membership.clusterVersion ?? "", "3.5.0"),
  });
  const { pageCacheBytesMax, compactionBatchRecords, compactionPauseMs } = options;
  const store = await openStore({
    backend,
    clock,
    pageCacheBytesMax,
    compactionBatchRecords,
    compactionPauseMs,
    onLeasedKey: lessor.size === 0 ? undefined : (key, lease) => lessor.attach(lease, key),
  });
  return { backend, membership, store, lessor, alarms, auth, v2 };
}

/** One and a half election timeouts in whole heartbeats, in seconds: a lease survives an election (etcd: minTTL). */
function minLeaseTtlSeconds({ electionTimeoutMs, heartbeatIntervalMs }: StateOptions): number {
  const electionTicks = Math.floor(electionTimeoutMs / heartbeatIntervalMs);
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatIntervalMs) / 1_000);
}
