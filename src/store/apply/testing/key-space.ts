import { assert, type Logger } from "../../../platform/base/index.ts";
import { Metrics } from "../../../platform/host/index.ts";
import { loadAlarms } from "../../alarm/index.ts";
import { loadAuthStore, SimpleTokens } from "../../auth/index.ts";
import type { Backend } from "../../backend/index.ts";
import { createMemoryBackend } from "../../backend/testing/memory-backend.ts";
import { loadLessor } from "../../lease/index.ts";
import { openStore } from "../../mvcc/index.ts";
import { EagerClock } from "../../mvcc/testing/eager-clock.ts";
import { loadV2Store, unixNs } from "../../v2store/index.ts";
import { Quota } from "../quota.ts";
import { type ReadLimits, readLimitsDefault } from "../read-budget.ts";
import type { ReplicatedCluster, ReplicatedState } from "../replicated-state.ts";
import { Unfinished } from "../steps.ts";

const noop = (): void => undefined;
export const silentLogger: Logger = { debug: noop, info: noop, warn: noop, error: noop };

/** For a state without members. */
export const noCluster: ReplicatedCluster = { version: "3.7.0", applyRequest: noop, applyV2: noop };

export interface KeySpaceOptions {
  readonly quotaBytes?: number;
  /** Small, so that pages must be read again. */
  readonly pageCacheBytesMax?: number;
  readonly logger?: Logger;
  readonly stepKeys?: number;
  readonly readLimits?: ReadLimits;
  readonly cluster?: ReplicatedCluster;
}

/** A new member's state, in memory. */
export async function openState(
  options: KeySpaceOptions = {},
): Promise<ReplicatedState & { readonly backend: Backend }> {
  const backend = await createMemoryBackend();
  const clock = new EagerClock();
  const { quotaBytes = 0, pageCacheBytesMax = 1 << 20, logger = silentLogger } = options;
  const store = await openStore({ backend, clock, pageCacheBytesMax, compactionPauseMs: 0 });
  const lessor = await loadLessor({
    backend,
    clock,
    minTtlSeconds: 2,
    checkpointing: false,
    persistsCheckpoints: () => false,
  });
  const alarms = await loadAlarms(backend);
  const auth = await loadAuthStore(backend, clock);
  const v2 = await loadV2Store({ backend, nowNs: () => unixNs(clock) });
  const tokens = new SimpleTokens({ clock, ttlMs: 300_000 });
  const quota = new Quota(quotaBytes, () => store.sizeBytes);
  const { cluster, metrics, stepKeys } = {
    cluster: noCluster,
    metrics: new Metrics().etcd,
    stepKeys: 1_000,
    ...options,
  };
  const users = { auth, tokens };
  return {
    store,
    lessor,
    alarms,
    v2,
    ...users,
    quota,
    metrics,
    logger,
    backend,
    cluster,
    stepKeys,
    readLimits: options.readLimits ?? readLimitsDefault,
  };
}

/** Runs all steps at once, on a store whose pages are all in memory. */
export function finish<Result>(begun: Result | Unfinished<Result>): Result {
  let result = begun;
  while (result instanceof Unfinished) {
    assert(result.missing === undefined, "all pages are in memory");
    result = result.step();
  }
  return result;
}
