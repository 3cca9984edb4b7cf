import { type Clock, smallCallBytes } from "../../platform/base/index.ts";
import { type mvccpb, v3electionpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";
import { candidatePrefix, oldestCandidate } from "./candidates.ts";
import type { Caller } from "./method.ts";
import { StreamRoom } from "./stream-room.ts";

const { LeaderResponse } = v3electionpb;

interface Observation {
  readonly request: v3electionpb.LeaderRequest;
  readonly caller: Caller;
  readonly clock: Clock;
  /** False if the client is slow. Until it reads again, changes are merged into the latest state. */
  readonly send: (response: v3electionpb.LeaderResponse) => boolean;
}

/**
 * v3electionpb.Election/Observe: the leader's current key-value, then every value that it proclaims; after its key is
 * deleted, the next leader's.
 * @returns a function to call when there is room again.
 */
export async function observe(member: Member, observation: Observation): Promise<() => void> {
  const observer = new ElectionObserver(member, observation);
  observation.caller.onOver(observer.start());
  await observer.findLeader();
  return () => observer.drained();
}

class ElectionObserver {
  readonly #member: Member;
  readonly #observation: Observation;
  readonly #prefix: string;
  /** The leader's key; undefined while searching for it, and if there is none. */
  #leader: string | undefined;
  #isSearching = false;
  /** The last revision that touched a candidate. */
  #changedAt = 0;
  #hasRoom = true;
  /** A value was not sent. It is read again later, so that a slow client holds none. */
  #isBehind = false;
  readonly #room: StreamRoom;

  constructor(member: Member, observation: Observation) {
    this.#member = member;
    this.#observation = observation;
    this.#prefix = candidatePrefix(observation.request.name).toString("latin1");
    const { caller, clock } = observation;
    const onFailure = (error: unknown): void => caller.abort(error);
    this.#room = new StreamRoom({ memory: caller.memory, clock, onReady: () => this.#catchUp(), onFailure });
  }

  /** @returns a function that stops the observer */
  start(): () => void {
    return onChangesFor({ kv: this.#member.kv, caller: this.#observation.caller }, (revision, written) => {
      if (written === undefined || written.span !== undefined) {
        this.#changedAt = revision;
        this.#leader = undefined;
      }
      for (const { key, kind, payload } of written?.changes ?? []) {
        if (!key.startsWith(this.#prefix)) continue;
        this.#changedAt = revision;
        if (key !== this.#leader) continue;
        if (kind === "put") this.#show(decodePayload(payload), revision);
        else this.#leader = undefined;
      }
      // As in etcd, a failed search ends nothing: the next change starts another one.
      if (this.#leader !== undefined || this.#changedAt !== revision) return;
      if (this.#hasRoom && !this.#room.isWaiting) this.findLeader().catch(() => undefined);
      else this.#isBehind = true;
    });
  }

  /** Finds and shows the current leader. */
  async findLeader(): Promise<void> {
    if (this.#isSearching) return;
    this.#isSearching = true;
    const { request, caller } = this.#observation;
    try {
      for (;;) {
        const found = await this.#member.kv.range(oldestCandidate(request.name), caller.who);
        if (caller.isCancelled) return;
        // The result lacks changes since the range was read.
        if (this.#changedAt > found.revision) continue;
        const oldest = found.payloads[0];
        if (oldest === undefined) return;
        const kv = decodePayload(oldest);
        this.#leader = kv.key.toString("latin1");
        this.#show(kv, found.revision);
        return;
      }
    } finally {
      this.#isSearching = false;
    }
  }

  drained(): void {
    this.#hasRoom = true;
    this.#catchUp();
  }

  #catchUp(): void {
    if (this.#isBehind) this.findLeader().catch((error: unknown) => this.#observation.caller.abort(error));
  }

  #show(kv: mvccpb.KeyValue, revision: number): void {
    const bytes = kv.key.length + kv.value.length;
    this.#isBehind = !this.#hasRoom || (bytes > smallCallBytes && !this.#room.has(bytes));
    if (this.#isBehind) return;
    const header = this.#member.header(revision);
    this.#hasRoom = this.#observation.send(LeaderResponse.create({ header, kv }));
  }
}
