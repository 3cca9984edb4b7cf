import type { Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { Alarms } from "../../../store/alarm/index.ts";
import {
  Quota,
  type ReadLimits,
  type ReplicatedCluster,
  type ReplicatedState,
  readLimitsDefault,
} from "../../../store/apply/index.ts";
import type { AuthListener, AuthStore, SimpleTokens } from "../../../store/auth/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { Lessor } from "../../../store/lease/index.ts";
import type { Store, WriteResult } from "../../../store/mvcc/index.ts";
import type { V2Store } from "../../../store/v2store/index.ts";
import { stepKeysDefault } from "../options/limits.ts";
import type { LoadedState } from "./load-state.ts";

/**
 * `written` is undefined if the history has a gap: a snapshot has replaced the key space, or the revision was raised.
 * Any key may then have changed.
 */
export type ChangesListener = (revision: number, written: WriteResult | undefined) => void;

interface LiveStateDeps {
  readonly cluster: ReplicatedCluster;
  /** See `Quota`. */
  readonly quotaBytes: number;
  readonly tokens: SimpleTokens;
  readonly metrics: EtcdMetrics;
  readonly logger: Logger;
  /** @default 1,000 */
  readonly stepKeys?: number | undefined;
  readonly readLimits?: ReadLimits | undefined;
}

/**
 * The replicated state of a running member. A leader's snapshot may replace its components during any await. Code that
 * keeps `store`, `lessor` or another component across an await must check that it is still the current one. A replaced
 * component returns stale data, or fails with a BackendError "superseded" if it needs the disk.
 */
export class LiveState implements ReplicatedState {
  readonly quota: Quota;
  readonly cluster: ReplicatedCluster;
  readonly tokens: SimpleTokens;
  readonly metrics: EtcdMetrics;
  readonly logger: Logger;
  readonly stepKeys: number;
  readonly readLimits: ReadLimits;
  backend: Backend;
  store: Store;
  lessor: Lessor;
  alarms: Alarms;
  auth: AuthStore;
  v2: V2Store;
  readonly #listeners = new Set<ChangesListener>();
  readonly #authListeners = new Set<AuthListener>();

  constructor(
    loaded: LoadedState,
    {
      quotaBytes,
      cluster,
      tokens,
      metrics,
      logger,
      stepKeys = stepKeysDefault,
      readLimits = readLimitsDefault,
    }: LiveStateDeps,
  ) {
    this.cluster = cluster;
    this.tokens = tokens;
    this.metrics = metrics;
    this.logger = logger;
    this.stepKeys = stepKeys;
    this.readLimits = readLimits;
    this.backend = loaded.backend;
    this.store = loaded.store;
    this.lessor = loaded.lessor;
    this.alarms = loaded.alarms;
    this.auth = loaded.auth;
    this.v2 = loaded.v2;
    this.quota = new Quota(quotaBytes, () => this.store.sizeBytes);
    this.#listen();
  }

  /** Calls the listener for every transaction that wrote, in revision order. Returns an unsubscribe function. */
  onChanges(listener: ChangesListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Calls the listener after each change that may take a permission away. For a snapshot, that is before the listeners
   * of `onChanges` see its keys. Returns an unsubscribe function.
   */
  onAuthChanges(listener: AuthListener): () => void {
    this.#authListeners.add(listener);
    return () => this.#authListeners.delete(listener);
  }

  /** Replaces all components at once, between two entries. Callers that wait on the old lessor are woken. */
  replace(loaded: LoadedState): void {
    const { store, lessor, auth } = this;
    this.backend = loaded.backend;
    this.store = loaded.store;
    this.lessor = loaded.lessor;
    this.alarms = loaded.alarms;
    this.auth = loaded.auth;
    loaded.v2.replace(this.v2);
    this.v2 = loaded.v2;
    if (!this.auth.isEnabled) this.tokens.clear();
    // The entries that the snapshot stands for would have ended these tokens.
    this.tokens.forgetWhere((user) => auth.passwordHash(user) !== this.auth.passwordHash(user));
    this.#listen();
    // The old store may be in the middle of a compaction. That compaction fails, but is no longer needed.
    store.close().catch(() => undefined);
    lessor.demote();
    for (const listener of this.#authListeners) listener(() => true);
    this.notifyGap();
  }

  /** Tells the listeners of `onChanges` that the history has a gap. */
  notifyGap(): void {
    for (const listener of this.#listeners) listener(this.store.currentRevision, undefined);
  }

  #listen(): void {
    this.auth.onChanges((affects) => {
      for (const listener of this.#authListeners) listener(affects);
    });
    this.store.onChanges((written) => {
      for (const listener of this.#listeners) listener(written.revision, written);
    });
  }
}
