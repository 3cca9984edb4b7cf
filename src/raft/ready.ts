import { assert } from "../platform/base/index.ts";
import type { Core, ReadState } from "./core.ts";
import { releaseUncommitted } from "./proposals.ts";
import { broadcastAppend, broadcastPending } from "./replication.ts";
import type { Entry, HardState, Message, Role, Snapshot } from "./types.ts";

export interface SoftState {
  /** The id of the current leader, or 0n if no leader is known. */
  readonly leader: bigint;
  readonly role: Role;
}

/**
 * What the caller must do, in this order:
 *
 * 1. `messagesBeforeSync` may be sent at once.
 * 2. `snapshot`, `entries` and `hardState` are written; if there is any of them, `RaftNode.persisted(ready)` must
 *    follow once they are durable (or, if `mustSync` is false, once they are written so that no later synced write can
 *    precede them).
 * 3. `messages` may be sent only after that.
 *
 * Meanwhile the core continues: further inputs and further Readies are allowed, and until `persisted` is called those
 * carry nothing to write and no `messages`. So at most one write is in flight, and what arrives meanwhile goes into the
 * next one.
 *
 * `committed` may be applied at any time, in order, with `RaftNode.applied` reporting progress. If `snapshot` is set,
 * the state machine is first replaced by it (and `applied` called with its index).
 */
export interface Ready {
  /** The new leader and role, or undefined if neither has changed since the last Ready. */
  readonly softState: SoftState | undefined;
  /**
   * The hard state to write, if any. A new commit index alone does not cause an immediate write, because the member can
   * learn it again after a crash. It is included in the next write, or written after the next tick.
   */
  readonly hardState: HardState | undefined;
  /** The entries to append to the log on disk. They replace everything stored at or after entries[0].index. */
  readonly entries: readonly Entry[];
  /** A snapshot from the leader that replaces the log and the state machine. It must be written before `entries`. */
  readonly snapshot: Snapshot | undefined;
  /** Messages that stay valid even if the local write fails, such as appends, heartbeats and forwarded requests. */
  readonly messagesBeforeSync: readonly Message[];
  /** Messages that may be sent only after the write is durable, such as votes and acknowledgements of entries. */
  readonly messages: readonly Message[];
  /**
   * The next entries to apply, in batches of limited size without gaps or repeats. They are committed and locally
   * durable, so they never overlap with `entries`.
   */
  readonly committed: readonly Entry[];
  /** Reads that may be served once their index is applied. */
  readonly readStates: readonly ReadState[];
  /**
   * True if the write has entries, a snapshot, or a new term or vote. A new commit index alone needs no sync, unless a
   * leader of two voters commits a configuration change.
   */
  readonly mustSync: boolean;
}

const noEntries: readonly Entry[] = [];
const noMessages: readonly Message[] = [];
const noReadStates: readonly ReadState[] = [];

/** Compares the core with what was handed out before, and tracks the write in flight. */
export class ReadyBuilder {
  readonly #core: Core;
  #role: Role = "follower";
  #leader = 0n;
  #hardState: HardState;
  #writing: Ready | undefined;
  /** The commit index is to be written even if nothing else is. */
  #commitDue = false;

  constructor(core: Core, hardState: HardState) {
    this.#core = core;
    this.#hardState = hardState;
  }

  /** True if `make` would return anything to do. */
  get has(): boolean {
    const core = this.#core;
    const { role, log, outbox } = core;
    if (outbox.hasBeforeSync || log.hasCommitted || core.readStates.length > 0) return true;
    if (role.kind === "leader" && broadcastPending(core, role)) return true;
    if (role.kind !== this.#role || core.leader !== this.#leader) return true;
    if (this.#writing !== undefined) return false;
    return (
      outbox.hasAfterSync ||
      log.hasUnstable ||
      log.pendingSnapshot !== undefined ||
      this.#commitDue ||
      this.#hardStateMustSync()
    );
  }

  /** Includes a new commit index in the next Ready. */
  flushCommit(): void {
    this.#commitDue = this.#core.log.committed > this.#hardState.commit;
  }

  make(): Ready {
    const core = this.#core;
    const { log, outbox, role } = core;
    if (role.kind === "leader" && broadcastPending(core, role)) broadcastAppend(core, role);
    const committed = log.takeCommitted();
    releaseUncommitted(core, committed);
    const ready: Ready = {
      softState: this.#takeSoftState(),
      messagesBeforeSync: outbox.takeBeforeSync(),
      committed,
      readStates: this.#takeReadStates(),
      ...(this.#writing === undefined ? this.#takeWrite() : nothingToWrite),
    };
    if (ready.hardState || ready.snapshot || ready.entries.length > 0) this.#writing = ready;
    return ready;
  }

  /** The write of `ready` is durable: the messages that waited for it may go out. */
  persisted(ready: Ready): void {
    assert(this.#writing === ready, "the write reported as durable is the one in flight");
    this.#writing = undefined;
    const { log } = this.#core;
    if (ready.hardState !== undefined) {
      this.#core.durableTerm = ready.hardState.term;
      this.#core.durableVote = ready.hardState.vote;
      if (ready.mustSync) this.#core.durableCommit = ready.hardState.commit;
    }
    if (ready.snapshot !== undefined) log.snapshotStable(ready.snapshot);
    const last = ready.entries.at(-1);
    if (last !== undefined) log.stableTo(last.index, last.term);
  }

  #takeWrite(): Pick<Ready, "hardState" | "entries" | "snapshot" | "messages" | "mustSync"> {
    const { log, outbox } = this.#core;
    const entries = log.hasUnstable ? log.unstable() : noEntries;
    const snapshot = log.pendingSnapshot;
    const mustSync = entries.length > 0 || snapshot !== undefined || this.#hardStateMustSync();
    const hardState = mustSync || this.#commitDue ? this.#takeHardState() : undefined;
    return { hardState, entries, snapshot, messages: outbox.takeAfterSync(), mustSync };
  }

  #hardStateMustSync(): boolean {
    const { term, vote, commitToSync } = this.#core;
    return term !== this.#hardState.term || vote !== this.#hardState.vote || commitToSync > this.#hardState.commit;
  }

  #takeHardState(): HardState | undefined {
    this.#commitDue = false;
    const { term, vote, log, commitToSync } = this.#core;
    const commit = Math.max(log.committed, commitToSync);
    if (!this.#hardStateMustSync() && commit === this.#hardState.commit) return undefined;
    this.#hardState = { term, vote, commit };
    return this.#hardState;
  }

  #takeSoftState(): SoftState | undefined {
    const { leader, role } = this.#core;
    if (role.kind === this.#role && leader === this.#leader) return undefined;
    this.#role = role.kind;
    this.#leader = leader;
    return { leader, role: role.kind };
  }

  #takeReadStates(): readonly ReadState[] {
    const { readStates } = this.#core;
    if (readStates.length === 0) return noReadStates;
    this.#core.readStates = [];
    return readStates;
  }
}

const nothingToWrite = {
  hardState: undefined,
  entries: noEntries,
  snapshot: undefined,
  messages: noMessages,
  mustSync: false,
} as const;
