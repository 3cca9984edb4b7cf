import { type Clock, errorMessage, type Logger } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import { type ConfState, emptyData, type RaftNode, type ReceivedMessage, type Snapshot } from "../../../raft/index.ts";
import type { Backend, BackendSuccessor } from "../../../store/backend/index.ts";
import { encodeV2State } from "../../../store/membership/index.ts";
import { SnapshotRejectedError } from "../../../store/snapshot/index.ts";
import type { SnapshotFiles, Wal } from "../../../store/wal/index.ts";
import type { ReceivedSnapshotBody } from "../../peer/index.ts";
import type { EntryApplier } from "../consensus/entry-applier.ts";
import type { LoadedState } from "../state-machine/load-state.ts";
import { successorOfFiles, successorOfStoreFile } from "./make-successor.ts";
import type { FileStreamRead } from "./read-file-stream.ts";
import type { StoreFiles } from "./store-files.ts";

interface SnapshotReceiverDeps {
  readonly ownId: bigint;
  readonly raft: Pick<RaftNode, "appliedIndex" | "committedIndex" | "firstIndex" | "judgeSnapshot">;
  /** Passes a message to the raft node, synchronously. */
  deliver(message: ReceivedMessage): void;
  readonly wal: Pick<Wal, "saveSnapshot">;
  readonly snapshotFiles: Pick<SnapshotFiles, "save">;
  readonly storeFiles: StoreFiles;
  readonly applier: Pick<EntryApplier, "replaceState">;
  /** The current backend. */
  backend(): Backend;
  /** Whether a received state shows that it has the latest writes of the running one. */
  hasLatestWrites(loaded: LoadedState): Promise<boolean>;
  /** Durably copies the current backend. @returns the path of the copy */
  keepBackend(): Promise<string>;
  /** Loads another state, beside the running one. */
  load(backend: Backend): Promise<LoadedState>;
  /** Replaces the running state, whose backend is superseded. */
  replace(loaded: LoadedState): void;
  /** Called when only one state is left, because the received state was either installed or discarded. */
  secondGone(): void;
  readonly metrics: EtcdMetrics;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The received data, not checked yet. */
interface Stored extends FileStreamRead {
  readonly successor: BackendSuccessor;
}

/** A state that waits to replace the running one. */
interface Prepared {
  readonly index: number;
  readonly successor: BackendSuccessor;
  readonly loaded: LoadedState;
}

type Phase =
  | { readonly kind: "idle" }
  | { readonly kind: "receiving" }
  /** The raft node has accepted the snapshot. */
  | { readonly kind: "taken"; readonly prepared: Prepared }
  | { readonly kind: "stopped" };

/**
 * Receives a leader's snapshot. The data is stored, and a second state created from it beside the running one. So all
 * errors are found before the raft node is involved, and switching to the new state is quick. The raft node may still
 * decide that it does not need the snapshot. One is received at a time.
 */
export class SnapshotReceiver {
  readonly #deps: SnapshotReceiverDeps;
  #phase: Phase = { kind: "idle" };
  #receiving: Promise<void> = Promise.resolve();
  /** Settles, without failing, when the last switch to a received state has ended. */
  #switching: Promise<void> = Promise.resolve();
  /** The backend of an accepted snapshot, until it has replaced the running one. */
  #unused: BackendSuccessor | undefined;

  constructor(deps: SnapshotReceiverDeps) {
    this.#deps = deps;
  }

  /** See `PeerHandler.receiveSnapshot`. @throws {SnapshotRejectedError} with nothing changed */
  async receive(message: ReceivedMessage, body: ReceivedSnapshotBody): Promise<void> {
    const snapshot = this.#wanted(message);
    if (snapshot === undefined) {
      this.#deps.deliver(message);
      return;
    }
    this.#phase = { kind: "receiving" };
    const receiving = this.#take(snapshot, { message, body });
    this.#receiving = receiving.catch(() => undefined);
    try {
      await receiving;
    } catch (error) {
      throw asRejection(error);
    }
  }

  /** Validates the message and returns its snapshot, or undefined if this member has already committed that index. */
  #wanted({ snapshot }: ReceivedMessage): Snapshot | undefined {
    if (snapshot === undefined || snapshot.metadata.index === 0) {
      throw new SnapshotRejectedError("the message has no snapshot");
    }
    const { metadata, data = emptyData } = snapshot;
    this.#requireNamed(metadata.confState);
    if (this.#phase.kind === "stopped") throw new SnapshotRejectedError("the member is stopping");
    if (this.#phase.kind !== "idle") throw new SnapshotRejectedError("another snapshot is in progress");
    return metadata.index > this.#deps.raft.committedIndex ? { data, metadata } : undefined;
  }

  #requireNamed(confState: ConfState): void {
    if (includesMember(confState, this.#deps.ownId)) return;
    throw new SnapshotRejectedError("this member is not in its configuration");
  }

  async #take(
    snapshot: Snapshot,
    of: { readonly message: ReceivedMessage; readonly body: ReceivedSnapshotBody },
  ): Promise<void> {
    const { clock, logger } = this.#deps;
    const startMs = clock.monotonicMs();
    try {
      const stored = await this.#store(snapshot, of.body);
      const { successor, bytes } = stored;
      const prepared = await this.#prepare(stored, of.message);
      logger.info("created a backend from the leader's snapshot", {
        "incoming-snapshot-index": prepared.index,
        "incoming-snapshot-size-bytes": bytes,
        format: of.body.format,
        took: `${Math.round(clock.monotonicMs() - startMs)}ms`,
      });
      if (!this.#isAccepted(prepared, { ...of.message, snapshot: withMembers(stored.snapshot, prepared.loaded) })) {
        await prepared.loaded.store.close();
        await successor.abandon();
        if (this.#isStopped()) throw new SnapshotRejectedError("the member is stopping");
      }
    } finally {
      if (this.#phase.kind !== "taken") this.#deps.secondGone();
      if (this.#phase.kind === "receiving") this.#phase = { kind: "idle" };
    }
  }

  /** Receives the body. */
  async #store(snapshot: Snapshot, { format, chunks }: ReceivedSnapshotBody): Promise<Stored> {
    const { storeFiles, backend, metrics, clock, logger } = this.#deps;
    const { index } = snapshot.metadata;
    const startMs = clock.monotonicMs();
    const stored = (): void =>
      metrics.etcd_snap_db_save_total_duration_seconds.observe((clock.monotonicMs() - startMs) / 1_000);
    if (format === "files") {
      const made = await successorOfFiles(backend(), { chunks, logger });
      stored();
      return made;
    }
    try {
      const bytes = await storeFiles.receive(index, chunks);
      stored();
      const from = { snapshot, storeFiles, clock, logger };
      const successor = await successorOfStoreFile(backend(), from);
      return { successor, bytes, snapshot };
    } finally {
      await storeFiles.remove(index).catch(() => undefined);
    }
  }

  /**
   * Loads the successor before it is marked complete. Loading validates it, and a start after a crash may use any
   * complete successor.
   */
  async #prepare({ snapshot, successor }: Stored, message: ReceivedMessage): Promise<Prepared> {
    const { index, confState } = snapshot.metadata;
    try {
      // Check again, because the snapshot in a file stream may be newer than the snapshot in the raft message.
      this.#requireNamed(confState);
      const loaded = await this.#deps.load(successor.backend);
      await this.#keepOwnWrites(snapshot, { message, loaded });
      await successor.complete();
      return { index, successor, loaded };
    } catch (error) {
      await successor.abandon().catch(() => undefined);
      throw error;
    }
  }

  /**
   * Keeps a copy of the backend, unless the leader has shown that it has this member's committed entries. A conflict
   * needs none, because it stops the member. Entries that are committed meanwhile come from this leader or a later one.
   */
  async #keepOwnWrites(
    snapshot: Snapshot,
    { message, loaded }: { readonly message: ReceivedMessage; readonly loaded: LoadedState },
  ): Promise<void> {
    const { raft, hasLatestWrites, keepBackend, logger } = this.#deps;
    const verdict = raft.judgeSnapshot(snapshot, message);
    if (verdict === "included" || verdict === "conflict") return;
    if (raft.appliedIndex < raft.committedIndex) throw new SnapshotRejectedError("the member is applying its own log");
    // Damaged values are no evidence either way.
    if (verdict === "unknown" && (await hasLatestWrites(loaded).catch(() => false))) return;
    logger.warn("kept a copy of the backend, as the leader's snapshot may lack writes of this member", {
      path: await keepBackend(),
      "commit-index": raft.committedIndex,
    });
  }

  /** Passes the message to the raft node, and returns whether the node replaced its log by the snapshot. */
  #isAccepted(prepared: Prepared, message: ReceivedMessage): boolean {
    if (this.#isStopped()) return false;
    const { raft, deliver } = this.#deps;
    const before = raft.firstIndex;
    deliver(message);
    if (raft.firstIndex === before || raft.firstIndex !== prepared.index + 1) return false;
    this.#phase = { kind: "taken", prepared };
    this.#unused = prepared.successor;
    return true;
  }

  #isStopped(): boolean {
    return this.#phase.kind === "stopped";
  }

  /** Makes the accepted snapshot durable, and its snapshot record in the WAL. May be called again after a full disk. */
  async save(snapshot: Snapshot): Promise<void> {
    const { snapshotFiles, wal } = this.#deps;
    await snapshotFiles.save(snapshot);
    await wal.saveSnapshot(snapshot.metadata);
  }

  /** Replaces the running state. If the member crashes before this, the next startup does it. */
  async restore({ metadata }: Snapshot): Promise<void> {
    const phase = this.#phase;
    if (phase.kind !== "taken" || phase.prepared.index !== metadata.index) {
      throw new Error(`Cannot restore the snapshot of index ${metadata.index}: it was not received`);
    }
    const { applier, replace, secondGone, metrics, logger } = this.#deps;
    const { successor, loaded } = phase.prepared;
    logger.info("applying snapshot", { "incoming-leader-snapshot-index": metadata.index });
    metrics.etcd_server_snapshot_apply_in_progress_total.set(1);
    await applier.replaceState(metadata, () => {
      const switching = successor.takeOver().then(() => {
        this.#unused = undefined;
        replace(loaded);
        secondGone();
      });
      this.#switching = switching.catch(() => undefined);
      return switching;
    });
    metrics.etcd_server_snapshot_apply_in_progress_total.set(0);
    logger.info("applied snapshot", { "incoming-leader-snapshot-index": metadata.index });
    if (this.#phase.kind === "taken") this.#phase = { kind: "idle" };
  }

  /** Accepts no more snapshots. Call this when the raft loop has stopped. */
  async stop(): Promise<void> {
    this.#phase = { kind: "stopped" };
    await this.#receiving;
  }

  /**
   * Call this after `stop`. Waits for a switch that has begun, after which the running state no longer changes. An
   * accepted snapshot that has not replaced it is left to the next startup.
   */
  async settled(): Promise<void> {
    await this.#switching;
    await this.#unused?.leave();
  }
}

function includesMember({ voters, learners, votersOutgoing }: ConfState, id: bigint): boolean {
  return voters.includes(id) || learners.includes(id) || votersOutgoing.includes(id);
}

function asRejection(error: unknown): SnapshotRejectedError {
  if (error instanceof SnapshotRejectedError) return error;
  const reason = errorMessage(error);
  return new SnapshotRejectedError(reason, { cause: error });
}

/** Upstream sends no v2 tree after 3.7. Every saved snapshot has one, because a repair finds the members there. */
function withMembers(snapshot: Snapshot, { membership }: LoadedState): Snapshot {
  return snapshot.data.length > 0 ? snapshot : { ...snapshot, data: encodeV2State(membership) };
}
