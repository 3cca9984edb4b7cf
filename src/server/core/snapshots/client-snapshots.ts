import { type Clock, type MonotonicMs, sleep } from "../../../platform/base/index.ts";
import type { ConfState } from "../../../raft/index.ts";
import type { BackendSnapshot } from "../../../store/backend/index.ts";
import { planStoreImage, type StoreImage } from "../../../store/snapshot/index.ts";
import { rethrowForClient } from "../kv/read-error.ts";
import { clientSnapshotPauseMs, clientSnapshotSliceMs, clientSnapshotsMax } from "../options/limits.ts";
import type { LiveState } from "../state-machine/live-state.ts";

interface ClientSnapshotsDeps {
  readonly state: LiveState;
  readonly raft: { readonly confState: ConfState; readonly lastIndex: number };
  readonly clock: Clock;
}

interface ClientSnapshotOptions {
  /** Include the v2 store even if it has no keys. */
  readonly withV2?: boolean;
}

/** A consistent copy of the store as a bbolt file, for a client. The caller must close it in any case. */
export interface ClientSnapshot {
  /**
   * Opens a view of the store and plans the file. Resolves with its size in bytes.
   * @throws {EtcdError | CorruptPageError | BackendError | BoltError} or AbandonedError when closed meanwhile
   */
  prepare(): Promise<number>;
  /**
   * Streams the file after `prepare`, and yields to the event loop between chunks. The caller owns each chunk and its
   * memory. Rejects like `prepare`.
   */
  chunks(): AsyncIterable<Buffer>;
  /** Releases the view, also in the middle of `prepare` or `chunks`. */
  close(): void;
}

/** Snapshots that clients download from this member. */
export class ClientSnapshots {
  readonly #deps: ClientSnapshotsDeps;
  #open = 0;

  constructor(deps: ClientSnapshotsDeps) {
    this.#deps = deps;
  }

  /** Number of snapshots that are not closed yet. */
  get openCount(): number {
    return this.#open;
  }

  /** Opens a snapshot, or returns undefined if `clientSnapshotsMax` snapshots are already open. */
  open({ withV2 = false }: ClientSnapshotOptions = {}): ClientSnapshot | undefined {
    if (this.#open === clientSnapshotsMax) return undefined;
    this.#open++;
    return new OpenSnapshot(this.#deps, withV2, () => {
      this.#open--;
    });
  }
}

class AbandonedError extends Error {
  override readonly name = "AbandonedError";
}

class OpenSnapshot implements ClientSnapshot {
  readonly #deps: ClientSnapshotsDeps;
  readonly #closed: () => void;
  readonly #withV2: boolean;
  readonly #startMs: MonotonicMs;
  #lastIndex: number;
  #isClosed = false;
  #image: StoreImage | undefined;

  constructor(deps: ClientSnapshotsDeps, withV2: boolean, closed: () => void) {
    this.#deps = deps;
    this.#withV2 = withV2;
    this.#closed = closed;
    this.#startMs = deps.clock.monotonicMs();
    this.#lastIndex = deps.raft.lastIndex;
  }

  async prepare(): Promise<number> {
    const { state, raft, clock } = this.#deps;
    let confState = raft.confState;
    try {
      const store = await state.backend.snapshot(() => {
        confState = raft.confState;
      });
      const snapshot = this.#whileOpen(store);
      const image = await planStoreImage({
        snapshot,
        confState,
        clock,
        sliceMs: clientSnapshotSliceMs,
        v2Store: this.#withV2 ? "always" : "with keys",
        isForAppliance: this.#withV2,
      });
      if (this.#isClosed) {
        image.close();
        throw new AbandonedError();
      }
      this.#image = image;
      return image.sizeBytes;
    } catch (error) {
      rethrowForClient(error);
    }
  }

  async *chunks(): AsyncGenerator<Buffer, void> {
    try {
      for await (const chunk of this.#image!.chunks()) {
        yield chunk;
        await this.#pause();
      }
    } catch (error) {
      rethrowForClient(error);
    }
  }

  /** Yields to the event loop. If the log has grown since the last pause, it also sleeps to give writes priority. */
  async #pause(): Promise<void> {
    const { raft, clock } = this.#deps;
    await clock.yield();
    if (raft.lastIndex === this.#lastIndex) return;
    this.#lastIndex = raft.lastIndex;
    await sleep(clock, clientSnapshotPauseMs);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#image?.close();
    this.#closed();
    const { state, clock } = this.#deps;
    const seconds = (clock.monotonicMs() - this.#startMs) / 1_000;
    state.metrics.etcd_disk_backend_snapshot_duration_seconds.observe(seconds);
  }

  /**
   * Wraps the store so that reads pause between chunks, and abort once the snapshot is closed. Reading a large store
   * takes seconds, during which the client may disconnect.
   */
  #whileOpen(store: BackendSnapshot): BackendSnapshot {
    const isClosed = (): boolean => this.#isClosed;
    const pause = (): Promise<void> => this.#pause();
    async function* watched<Chunk>(entries: AsyncIterable<Chunk>): AsyncGenerator<Chunk, void> {
      for await (const chunk of entries) {
        if (isClosed()) throw new AbandonedError();
        yield chunk;
        await pause();
      }
    }
    return {
      consistentIndex: store.consistentIndex,
      entries: (bucket) => watched(store.entries(bucket)),
      records: () => watched(store.records()),
      close: () => store.close(),
    };
  }
}
