import type { Clock } from "../../../platform/base/index.ts";
import { type Entry, MessageType, RaftError, type RaftNode, type ReceivedMessage } from "../../../raft/index.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import { unwrittenBytesMax } from "../options/limits.ts";
import { HeldProposals } from "./held-proposals.ts";

interface InboxDeps {
  readonly raft: Pick<RaftNode, "step" | "canPropose" | "leader" | "term">;
  readonly electionTimeoutMs: number;
  /** The leader of `term` had fallen silent before it was replaced, so it did not pass on what it was sent. */
  leaderVanished(term: number): void;
  /** A message has ended the leader's term, as in a leadership transfer, and its successor is not known yet. */
  leaderDeposed(): void;
  readonly clock: Clock;
  readonly loop: Pick<RaftLoop, "poke" | "run" | "writeUnderWay">;
  /** A message proves that committed entries were lost: the member must stop. */
  failed(error: RaftError): void;
}

/** Passes other members' messages to the raft node; those of one event loop tick are handled together. */
export class Inbox {
  readonly #deps: InboxDeps;
  readonly #held: HeldProposals;
  /** Size of the entries received since the current write began. */
  #unwrittenBytes = 0;
  #writeSeen = 0;
  /** The last message from a leader. */
  readonly #heard = { term: 0, atMs: 0 };
  #stopped = false;

  constructor(deps: InboxDeps) {
    this.#deps = deps;
    this.#held = new HeldProposals(deps.clock);
  }

  receive(message: ReceivedMessage): void {
    if (this.#stopped || !this.#hasRoomFor(message)) return;
    const { raft, loop } = this.#deps;
    if (message.type === MessageType.prop && !raft.canPropose) {
      this.#held.hold(message);
      return;
    }
    const hadLeader = raft.leader !== 0n;
    try {
      raft.step(message);
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
      this.#stopped = true;
      this.#deps.failed(error);
      return;
    }
    if (hadLeader && raft.leader === 0n) this.#deps.leaderDeposed();
    this.#followLeader(message.from);
    // Process a bare commit index at once: a read that arrives after it must see the entries it commits.
    if (message.type === MessageType.app && message.entries.length === 0) loop.run();
    else loop.poke();
  }

  /** Call this when a leader may accept proposals again. */
  retryHeld(): void {
    if (this.#held.isEmpty || !this.#deps.raft.canPropose) return;
    for (const message of this.#held.take()) this.receive(message);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** A leader that transfers its leadership sends heartbeats to the end, and forwards proposals to its successor. */
  #followLeader(from: bigint): void {
    const { raft, clock, electionTimeoutMs } = this.#deps;
    const heard = this.#heard;
    if (heard.term !== 0 && heard.term < raft.term && raft.leader !== 0n) {
      if (clock.monotonicMs() - heard.atMs >= electionTimeoutMs / 2) this.#deps.leaderVanished(heard.term);
      heard.term = 0;
    }
    if (from !== raft.leader) return;
    heard.term = raft.term;
    heard.atMs = clock.monotonicMs();
  }

  #hasRoomFor({ type, entries }: ReceivedMessage): boolean {
    if (type !== MessageType.app || entries.length === 0) return true;
    const { writeUnderWay } = this.#deps.loop;
    if (writeUnderWay === undefined) return true;
    if (writeUnderWay !== this.#writeSeen) {
      this.#writeSeen = writeUnderWay;
      this.#unwrittenBytes = 0;
    }
    if (this.#unwrittenBytes > unwrittenBytesMax) return false;
    for (const entry of entries) this.#unwrittenBytes += countBytes(entry);
    return true;
  }
}

function countBytes({ data }: { readonly data: Entry["data"] | undefined }): number {
  return data?.length ?? 0;
}
