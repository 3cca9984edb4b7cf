import type { Clock } from "../../../platform/base/index.ts";
import type { Histogram } from "../../../platform/host/index.ts";
import { clampToNumber } from "../../../store/apply/index.ts";
import type { KeyValueHash } from "../../../store/mvcc/index.ts";
import type { PeerHash } from "../../peer/index.ts";
import { rethrowForClient } from "../kv/read-error.ts";
import { emptyStoreBytes, emptyStoreInUseBytes } from "../options/limits.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface MemberStorageDeps {
  readonly state: Pick<LiveState, "store" | "backend" | "quota" | "metrics">;
  readonly clock: Clock;
}

/** The size, the hashes and the defragmentation of this member's copy of the data. None of them involves the log. */
export class MemberStorage {
  readonly #deps: MemberStorageDeps;

  constructor(deps: MemberStorageDeps) {
    this.#deps = deps;
  }

  /** The size of the store. It is never 0, because etcdctl 3.6 divides by it. */
  get sizeBytes(): number {
    return Math.max(this.#deps.state.store.sizeBytes, emptyStoreBytes);
  }

  get sizeInUseBytes(): number {
    return Math.max(this.#deps.state.store.sizeInUseBytes, emptyStoreInUseBytes);
  }

  /** The store's quota. A negative value means that there is no quota. */
  get quotaBytes(): number {
    return this.#deps.state.quota.limitBytes;
  }

  /** Returns the space of removed data to the file system. */
  async defragment(): Promise<void> {
    const { state } = this.#deps;
    const { etcd_disk_defrag_inflight, etcd_disk_backend_defrag_duration_seconds } = state.metrics;
    etcd_disk_defrag_inflight.inc();
    try {
      await state.backend.commit();
      await this.#timed(state.backend.defragment(), etcd_disk_backend_defrag_duration_seconds);
    } finally {
      etcd_disk_defrag_inflight.dec();
    }
  }

  hashKv(revision: bigint): Promise<KeyValueHash> {
    const { store, metrics } = this.#deps.state;
    const hashing = store.hashKv(clampToNumber(revision)).catch(rethrowForClient);
    return this.#timed(hashing, metrics.etcd_mvcc_hash_rev_duration_seconds);
  }

  /** Returns the hash for another member. For the revision of a recent compaction, the hash recorded then is used. */
  async hashForPeer(revision: number): Promise<PeerHash> {
    const { store } = this.#deps.state;
    const kept = store.compactionHashes.find((one) => one.hashRevision === revision);
    const { hash, compactRevision } = kept ?? (await this.hashKv(BigInt(revision)));
    return { hash, compactRevision, revision: store.currentRevision };
  }

  hash(): Promise<number> {
    const { store, metrics } = this.#deps.state;
    const hashing = store.hashAll().catch(rethrowForClient);
    return this.#timed(hashing, metrics.etcd_mvcc_hash_duration_seconds);
  }

  /** Records the duration of `work` if it succeeds. */
  async #timed<Result>(work: Promise<Result>, histogram: Histogram): Promise<Result> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    const result = await work;
    histogram.observe((clock.monotonicMs() - startMs) / 1_000);
    return result;
  }
}
