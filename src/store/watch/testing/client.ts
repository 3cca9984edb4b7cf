import assert from "node:assert/strict";
import { type Reservation, unlimitedReservation } from "../../../platform/base/index.ts";
import { etcdserverpb, type mvccpb } from "../../../wire/protobuf/index.ts";
import type { WatchHub } from "../hub.ts";
import type { LargeRevision } from "../large-revision.ts";
import type { WatchPieces } from "../response.ts";
import type { WatchSink, WatchStream } from "../stream.ts";
import { readLargeResponses } from "./large-responses.ts";

const { WatchCreateRequest, WatchResponse } = etcdserverpb;

/** The client's end of a watch stream: decodes responses, and accepts only a limited number until it is drained. */
export class WatchClient implements WatchSink {
  readonly stream: WatchStream;
  readonly memory: Reservation;
  readonly responses: etcdserverpb.WatchResponse[] = [];
  /** Responses accepted before the sink reports that it is full, from the next `drain` on. */
  roomMax: number;
  /** A revision that the hub has begun to send. */
  large: LargeRevision | undefined;
  #room: number;

  constructor(hub: WatchHub, options: { roomMax?: number; progressIntervalMs?: number } = {}) {
    this.memory = unlimitedReservation();
    this.roomMax = options.roomMax ?? Number.POSITIVE_INFINITY;
    this.#room = this.roomMax;
    const progressIntervalMs = options.progressIntervalMs ?? 600_000;
    this.stream = hub.openStream(this, { progressIntervalMs });
  }

  send(pieces: WatchPieces): boolean {
    const response = WatchResponse.decode(Buffer.concat(pieces));
    const isResponse = response.events.length === 0;
    assert.ok(this.#room > 0 || isResponse, "no events are sent to a client that is full");
    this.responses.push(response);
    return --this.#room > 0;
  }

  sendLarge(large: LargeRevision): void {
    assert.ok(this.#room > 0 && this.large === undefined, "no events are sent to a client that is full");
    this.large = large;
  }

  /** Reads all of `large`. */
  async takeLarge(): Promise<void> {
    for (const bytes of await readLargeResponses(this.large!)) this.responses.push(WatchResponse.decode(bytes));
    this.large = undefined;
    this.drain();
  }

  drain(): void {
    this.#room = this.roomMax;
    if (this.large === undefined) this.stream.drained();
  }

  create(request: Partial<Omit<etcdserverpb.WatchCreateRequest, "key" | "rangeEnd">> & WatchedRange) {
    const { key, rangeEnd, ...rest } = request;
    this.stream.create(
      WatchCreateRequest.create({
        ...rest,
        key: Buffer.from(key, "latin1"),
        rangeEnd: Buffer.from(rangeEnd ?? "", "latin1"),
      }),
    );
  }

  /** Responses since the last call. */
  take(): etcdserverpb.WatchResponse[] {
    return this.responses.splice(0);
  }

  /** Responses since the last call, one line each. */
  takeLines(): string[] {
    return this.take().map(formatResponse);
  }
}

interface WatchedRange {
  readonly key: string;
  readonly rangeEnd?: string;
}

/** `id 0 rev 5: put a=1 (was 0), delete b`, with the flags that are set. */
function formatResponse(response: etcdserverpb.WatchResponse): string {
  const words = [`id ${response.watchId} rev ${response.header?.revision}`];
  if (response.created) words.push("created");
  if (response.canceled) words.push("canceled");
  if (response.compactRevision !== 0) words.push(`compacted ${response.compactRevision}`);
  if (response.cancelReason !== "") words.push(`"${response.cancelReason}"`);
  if (response.fragment) words.push("fragment");
  const events = response.events.map(eventText).join(", ");
  return events === "" ? words.join(" ") : `${words.join(" ")}: ${events}`;
}

export function eventText({ type, kv, prevKv }: mvccpb.Event): string {
  const key = kv!.key.toString("latin1");
  const was = prevKv === undefined ? "" : ` (was ${prevKv.value.toString("latin1")})`;
  const what = type === 1 ? `delete ${key}` : `put ${key}=${kv!.value.toString("latin1")}`;
  return `${what}@${kv!.modRevision}${was}`;
}
