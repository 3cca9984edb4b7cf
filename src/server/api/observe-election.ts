import { type Clock, smallCallBytes } from "../../platform/base/index.ts";
import type { ServerCall } from "../../wire/grpc/index.ts";
import { type mvccpb, v3electionpb } from "../../wire/protobuf/index.ts";
import { decodePayload, type Member } from "../core/index.ts";
import { onChangesFor } from "./call-changes.ts";
import { identify } from "./call-credentials.ts";
import { candidatePrefix, oldestCandidate, permissionForQueue } from "./candidate-queue.ts";
import { StreamAccess } from "./stream-access.ts";
import { StreamRoom } from "./stream-room.ts";

const { LeaderResponse } = v3electionpb;

interface Observation {
  readonly request: v3electionpb.LeaderRequest;
  readonly call: ServerCall;
  readonly clock: Clock;
  /** Returns false if the send queue is full. Changes are then skipped, and the latest state is sent later. */
  readonly send: (response: v3electionpb.LeaderResponse) => boolean;
}

/**
 * Implements v3electionpb.Election/Observe. It sends the leader's key-value and then every value that the leader
 * proclaims. When the leader's key is deleted, it continues with the next leader.
 * @returns a function to call when the send queue has drained
 */
export async function observe(member: Member, observation: Observation): Promise<() => void> {
  const observer = new ElectionObserver(member, observation);
  observation.call.onOver(observer.start());
  await observer.findLeader();
  return () => observer.drained();
}

class ElectionObserver {
  readonly #member: Member;
  readonly #observation: Observation;
  readonly #access: StreamAccess;
  /** Whether the first search has succeeded. Only that one needs the call's token. */
  #isAdmitted = false;
  readonly #prefix: string;
  /** The leader's key; undefined while searching for it, and if there is none. */
  #leader: string | undefined;
  #isSearching = false;
  /** The last revision that touched a candidate. */
  #changedAt = 0;
  #hasRoom = true;
  /** Whether an update was skipped. The value is read again later, so that none is buffered for a slow client. */
  #isBehind = false;
  readonly #room: StreamRoom;

  constructor(member: Member, observation: Observation) {
    this.#member = member;
    this.#observation = observation;
    this.#access = new StreamAccess(member, observation.call);
    this.#prefix = candidatePrefix(observation.request.name).toString("latin1");
    const { call, clock } = observation;
    const onFailure = (error: unknown): void => call.abort(error);
    this.#room = new StreamRoom({ memory: call.memory, clock, onReady: () => this.#catchUp(), onFailure });
  }

  /** @returns a function that stops the observer */
  start(): () => void {
    return onChangesFor({ kv: this.#member.kv, call: this.#observation.call }, (revision, written) => {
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
      // As in etcd, a failed search does not end the stream. The next change starts another search.
      if (this.#leader !== undefined || this.#changedAt !== revision) return;
      if (this.#hasRoom && !this.#room.isWaiting) this.findLeader().catch(() => undefined);
      else this.#isBehind = true;
    });
  }

  /** Finds the current leader and sends its key-value to the client. */
  async findLeader(): Promise<void> {
    if (this.#isSearching) return;
    this.#isSearching = true;
    try {
      for (;;) {
        const found = await this.#search();
        if (this.#observation.call.isCancelled) return;
        if (found === undefined) continue;
        if (!this.#isAdmitted) this.#admit();
        // A candidate has changed since the range was read, so the result is stale.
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

  /** @returns undefined if authentication was enabled during the read */
  async #search(): Promise<Awaited<ReturnType<Member["kv"]["range"]>> | undefined> {
    const { request, call } = this.#observation;
    const identity = this.#isAdmitted ? this.#access.identity : identify(this.#member, call);
    try {
      return await this.#member.kv.range(oldestCandidate(request.name), identity);
    } catch (error) {
      if (this.#isAdmitted && identity !== this.#access.identity) return undefined;
      throw error;
    }
  }

  /** This follows the first search, which is linearizable. Before it, the member may not know of a new permission. */
  #admit(): void {
    const need = permissionForQueue(this.#observation.request.name);
    this.#access.admit(need);
    this.#isAdmitted = true;
    this.#access.onChanges(() => {
      this.#access.requireUser();
      const denial = this.#access.findDenial(need);
      if (denial !== undefined) throw denial;
    });
  }

  drained(): void {
    this.#hasRoom = true;
    this.#catchUp();
  }

  #catchUp(): void {
    if (this.#isBehind) this.findLeader().catch((error: unknown) => this.#observation.call.abort(error));
  }

  #show(kv: mvccpb.KeyValue, revision: number): void {
    const bytes = kv.key.length + kv.value.length;
    this.#isBehind = !this.#hasRoom || (bytes > smallCallBytes && !this.#room.has(bytes));
    if (this.#isBehind) return;
    const header = this.#member.header(revision);
    this.#hasRoom = this.#observation.send(LeaderResponse.create({ header, kv }));
  }
}
