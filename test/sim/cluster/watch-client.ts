import type { Member } from "../../../src/server/core/index.ts";
import type { LargeRevision } from "../../../src/store/watch/index.ts";
import { readLargeResponses } from "../../../src/store/watch/testing/large-responses.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import type { WatchEventRecord, WatchRecord } from "../../support/history/records.ts";
import { between, chance } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { Client } from "./client.ts";

const { WatchCreateRequest, WatchResponse } = etcdserverpb;
const deleteEvent = 1;
/** The first revision with events. */
const firstRevision = 2;

interface WatchRange {
  readonly key: string;
  readonly end: string;
}

type Stream = ReturnType<Member["watches"]["openStream"]>;
type Connected = { readonly machine: Machine; readonly isAlive: () => boolean; readonly stream: Stream };

/** Watches a range at any available member, and resumes after its last revision when a member is gone. */
export class WatchClient {
  readonly #client: Client;
  readonly #range: WatchRange;
  readonly #now: () => number;
  readonly #records: WatchRecord[] = [];
  #events: WatchEventRecord[] = [];
  #startRevision = firstRevision;
  #nextRevision = firstRevision;
  /** Counts connections, to ignore late events of an old one. */
  #connections = 0;
  #connected: Connected | undefined;

  constructor(client: Client, { range, now }: { readonly range: WatchRange; readonly now: () => number }) {
    this.#client = client;
    this.#range = range;
    this.#now = now;
  }

  /** The revision of the last event. */
  get lastRevision(): number {
    return this.#nextRevision - 1;
  }

  /**
   * The received events, in pieces without gaps: a compaction may end a piece. Everything up to `lastRevision` was
   * received.
   */
  records(lastRevision: number): readonly WatchRecord[] {
    return [...this.#records, this.#record(Math.max(lastRevision, this.lastRevision))];
  }

  async run(isOver: () => boolean): Promise<void> {
    const { random } = this.#client;
    while (!isOver()) {
      await this.#client.sleep(between(random, [20, 200]));
      const connected = this.#connected;
      if (connected?.isAlive() && !chance(random, 10)) continue;
      this.#disconnect();
      if (!connected?.isAlive() || chance(random, 500)) this.#client.changeMember();
      await this.#connect();
    }
  }

  /**
   * Compacts, and watches from the compact revision while the member removes the data. The watcher then reads the very
   * pages that are being replaced.
   */
  async followCompactions(isOver: () => boolean): Promise<void> {
    const client = this.#client;
    while (!isOver()) {
      await client.sleep(between(client.random, [100, 400]));
      const revision = Math.max(firstRevision, this.lastRevision - client.random.below(20));
      if ((await client.perform({ kind: "compact", revision })).kind !== "ok") continue;
      for (let left = 10; left > 0; left--) {
        this.#disconnect();
        this.#beginPiece(revision);
        await this.#connect();
        await client.sleep(between(client.random, [0, 20]));
      }
    }
  }

  #disconnect(): void {
    this.#connections++;
    if (this.#connected?.isAlive()) this.#connected.stream.close();
    this.#connected = undefined;
  }

  async #connect(): Promise<void> {
    const { machine } = this.#client;
    const { running } = machine;
    if (running === undefined) return;
    const { incarnation } = running;
    const connection = ++this.#connections;
    const isCurrent = (): boolean => connection === this.#connections;
    await this.#client.call((member) => {
      if (!isCurrent()) return;
      const { random } = this.#client;
      const send = (pieces: readonly Buffer[]): boolean => {
        const bytes = Buffer.concat(pieces);
        incarnation.after(0.2, () => {
          if (isCurrent()) this.#received(WatchResponse.decode(bytes));
        });
        // A client that is sometimes slow.
        if (!chance(random, 50)) return true;
        incarnation.after(between(random, [1, 300]), () => {
          if (isCurrent()) stream.drained();
        });
        return false;
      };
      const sendLarge = (large: LargeRevision): void => {
        const deliver = (responses: readonly Buffer[]): void => {
          incarnation.after(0.2, () => {
            for (const bytes of responses) if (isCurrent()) this.#received(WatchResponse.decode(bytes));
            if (isCurrent()) stream.drained();
          });
        };
        // The state was replaced, or the member has stopped.
        readLargeResponses(large).then(deliver, () => isCurrent() && this.#disconnect());
      };
      const stream = member.watches.openStream({ send, sendLarge });
      this.#connected = { machine, isAlive: () => !incarnation.isOver, stream };
      stream.create(this.#request());
    });
  }

  #request() {
    const { key, end } = this.#range;
    return WatchCreateRequest.create({
      key: Buffer.from(key, "latin1"),
      rangeEnd: Buffer.from(end, "latin1"),
      startRevision: BigInt(this.#nextRevision),
    });
  }

  #received(response: etcdserverpb.WatchResponse): void {
    if (response.canceled) {
      this.#cancelled(response.compactRevision);
      return;
    }
    for (const { type, kv } of response.events) {
      const revision = kv!.modRevision;
      const value = type === deleteEvent ? undefined : kv!.value.toString("latin1");
      this.#events.push({ revision, key: kv!.key.toString("latin1"), value, seenMs: this.#now() });
      this.#nextRevision = revision + 1;
    }
  }

  /** Cancelled by a compaction: earlier events are no longer available. */
  #cancelled(compactRevision: number): void {
    if (compactRevision > this.#nextRevision) this.#beginPiece(compactRevision);
    this.#disconnect();
  }

  #beginPiece(revision: number): void {
    this.#records.push(this.#record(this.lastRevision));
    this.#events = [];
    this.#startRevision = revision;
    this.#nextRevision = revision;
  }

  #record(lastRevision: number): WatchRecord {
    const { key, end } = this.#range;
    const startRevision = this.#startRevision;
    const { name: client } = this.#client;
    return { client, key, end, startRevision, lastRevision, events: this.#events };
  }
}
