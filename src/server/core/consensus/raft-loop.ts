import type { Clock, Logger, MonotonicMs, Timer } from "../../../platform/base/index.ts";
import {
  type Message,
  MessageType,
  type RaftNode,
  type Ready,
  type Snapshot,
  type SoftState,
} from "../../../raft/index.ts";
import type { Wal } from "../../../store/wal/index.ts";
import { commitBroadcastMaxMs } from "../options/limits.ts";
import type { EntryApplier } from "./entry-applier.ts";
import { isNoSpace } from "./full-disk.ts";
import type { ReadBarrier } from "./read-barrier.ts";

/** The loop's outputs. */
interface RaftLoopOutputs {
  /** Sends messages to other members; may drop them. */
  send(messages: readonly Message[]): void;
  /** Sends a message with a snapshot. The result must be reported to the raft node in any case. */
  sendSnapshot(message: Message): void;
  /**
   * Durably saves a snapshot from the leader and its record in the WAL. The loop then writes the commit index that
   * covers it. If the disk was full, this method and `restoreSnapshot` may be called again.
   */
  saveSnapshot(snapshot: Snapshot): Promise<void>;
  /** Replaces the state by a durable snapshot. The applier receives no later entry until this has finished. */
  restoreSnapshot(snapshot: Snapshot): Promise<void>;
  /** Receives the committed entries in order, without gaps or repeats. */
  readonly applier: Pick<EntryApplier, "enqueue">;
  /** Learns which index must be applied before a linearizable read may be served. */
  readonly barrier: Pick<ReadBarrier, "confirmed">;
  roleChanged(state: SoftState): void;
  /**
   * Called with an error when the disk is full, and with undefined when it has space again. No new entry is
   * acknowledged in between, and earlier entries stay intact.
   */
  diskFull(error: Error | undefined): void;
  /** The WAL cannot be trusted any more: nothing will be acknowledged until a restart. */
  diskFailed(error: unknown): void;
}

interface RaftLoopDeps {
  readonly raft: RaftNode;
  readonly wal: Wal;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Interval at which a full disk is tried again. */
const diskRetryMs = 1_000;

type State =
  | { readonly kind: "running" }
  /** The write in flight hit a full disk and will be retried. */
  | { readonly kind: "full"; readonly retry: Timer }
  | { readonly kind: "failed" }
  | { readonly kind: "stopped" };

/**
 * Carries out the decisions of the raft node. One WAL write is in flight at a time; everything proposed meanwhile goes
 * into the next one (group commit), while messages to followers are sent without waiting for the local disk.
 */
export class RaftLoop {
  readonly #deps: RaftLoopDeps;
  #outputs!: RaftLoopOutputs;
  #iterationDue = false;
  #state: State = { kind: "running" };
  #writing: Promise<void> | undefined;
  #writingSinceMs: MonotonicMs | undefined;
  #writesBegun = 0;
  #isWriting = false;
  /** Runs while some followers have not been sent the commit index. */
  #commitTimer: Timer | undefined;
  /** All followers have been sent this commit index. */
  #broadcastIndex = 0;

  constructor(deps: RaftLoopDeps) {
    this.#deps = deps;
  }

  /** Call this before the first iteration: the outputs themselves need the loop. */
  connect(outputs: RaftLoopOutputs): void {
    this.#outputs = outputs;
  }

  /** When the write in flight began; undefined if there is none. */
  get writingSinceMs(): MonotonicMs | undefined {
    return this.#writingSinceMs;
  }

  /**
   * The sequence number of the write in flight, or undefined if there is none. A retry keeps the number. Everything
   * that reached the raft node before the write began is part of this write or an earlier one.
   */
  get writeUnderWay(): number | undefined {
    return this.#isWriting ? this.#writesBegun : undefined;
  }

  /** Call this after any input to the raft node. All input of one event loop tick is handled together. */
  poke(): void {
    if (this.#iterationDue || !this.#isAlive()) return;
    this.#iterationDue = true;
    this.#deps.clock.soon(() => {
      this.#iterationDue = false;
      this.#iterate();
    });
  }

  /** Like `poke`, but synchronous. Use it for input whose effect a read in the same event loop tick must see. */
  run(): void {
    if (this.#isAlive()) this.#iterate();
  }

  /** Runs no more iterations; resolves once the write in flight is done. */
  async stop(): Promise<void> {
    if (this.#state.kind === "full") this.#state.retry.cancel();
    this.#state = { kind: "stopped" };
    this.#scheduleCommitBroadcast();
    await this.#writing;
  }

  #isAlive(): boolean {
    return this.#state.kind === "running" || this.#state.kind === "full";
  }

  #iterate(): void {
    const { raft } = this.#deps;
    const { committedIndex } = raft;
    // Once the whole log is committed, no further append may carry the commit index for a long time, and reads on
    // followers would miss the last write. All followers are notified together, because a client may get its response
    // from one member and then read from another.
    if (committedIndex === raft.lastIndex && committedIndex > this.#broadcastIndex) {
      this.#broadcastIndex = committedIndex;
      raft.sendCommit();
    }
    this.#handleAll();
    if (raft.owesCommit && raft.committedIndex === raft.lastIndex) {
      raft.sendCommit();
      this.#handleAll();
    }
    this.#scheduleCommitBroadcast();
  }

  #handleAll(): void {
    const { raft } = this.#deps;
    while (this.#isAlive() && raft.hasReady()) this.#handle(raft.ready());
  }

  /** Sends the commit index soon to followers that lack it, unless an append carries it first. */
  #scheduleCommitBroadcast(): void {
    const { raft, clock } = this.#deps;
    const isOwed = this.#isAlive() && raft.owesCommit;
    if (isOwed === (this.#commitTimer !== undefined)) return;
    this.#commitTimer?.cancel();
    this.#commitTimer = isOwed ? clock.after(commitBroadcastMaxMs, () => this.#broadcastCommit()) : undefined;
  }

  #broadcastCommit(): void {
    this.#commitTimer = undefined;
    this.#deps.raft.sendCommit();
    this.#iterate();
  }

  #handle(ready: Ready): void {
    const outputs = this.#outputs;
    if (ready.softState !== undefined) outputs.roleChanged(ready.softState);
    this.#send(ready.messagesBeforeSync);
    for (const { index, context } of ready.readStates) outputs.barrier.confirmed(index, context);
    if (ready.hardState !== undefined || ready.entries.length > 0 || ready.snapshot !== undefined) {
      this.#writesBegun++;
      this.#isWriting = true;
      this.#writing = this.#write(ready);
    } else {
      this.#send(ready.messages);
    }
    if (ready.committed.length > 0) outputs.applier.enqueue(ready.committed);
  }

  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    if (messages.every(isSmall)) {
      this.#outputs.send(messages);
      return;
    }
    const small = messages.filter(isSmall);
    if (small.length > 0) this.#outputs.send(small);
    for (const message of messages) if (!isSmall(message)) this.#outputs.sendSnapshot(message);
  }

  async #write(ready: Ready): Promise<void> {
    try {
      await this.#append(ready);
    } catch (error) {
      this.#writeFailed(ready, error);
      return;
    }
    this.#written(ready);
  }

  /**
   * Writes a Ready to disk. If the member crashes after a snapshot is logged but before `restoreSnapshot` has replaced
   * the state, the next startup completes the replacement.
   */
  async #append({ entries, hardState, snapshot, mustSync }: Ready): Promise<void> {
    const { wal, clock } = this.#deps;
    if (snapshot !== undefined) await this.#outputs.saveSnapshot(snapshot);
    this.#writingSinceMs = clock.monotonicMs();
    try {
      await wal.append({ entries, hardState, mustSync });
    } finally {
      this.#writingSinceMs = undefined;
    }
    if (snapshot === undefined) return;
    // A snapshot record in the WAL is valid only if the commit index covers it, so that index must be durable before
    // the store is replaced. Otherwise the next startup could find a store whose voters are not in the log.
    await wal.sync();
    await this.#outputs.restoreSnapshot(snapshot);
  }

  #writeFailed(ready: Ready, error: unknown): void {
    if (this.#state.kind === "stopped") return;
    if (isNoSpace(error)) {
      if (this.#state.kind === "running") this.#outputs.diskFull(error);
      const retry = this.#deps.clock.after(diskRetryMs, () => {
        this.#writing = this.#retry(ready);
      });
      this.#state = { kind: "full", retry };
      return;
    }
    this.#state = { kind: "failed" };
    this.#outputs.diskFailed(error);
  }

  /** After a full disk the raft node still expects the same data to be written: the same Ready is appended again. */
  async #retry(ready: Ready): Promise<void> {
    try {
      await this.#deps.wal.recover();
      await this.#append(ready);
    } catch (error) {
      this.#writeFailed(ready, error);
      return;
    }
    if (this.#state.kind === "full") {
      this.#state = { kind: "running" };
      this.#outputs.diskFull(undefined);
    }
    this.#written(ready);
  }

  #written(ready: Ready): void {
    const { raft } = this.#deps;
    this.#isWriting = false;
    raft.persisted(ready);
    this.#send(ready.messages);
    // Continue in the tick in which the write completed: waiting for another one would only add latency.
    this.#iterate();
  }
}

function isSmall({ type }: Message): boolean {
  return type !== MessageType.snap;
}
