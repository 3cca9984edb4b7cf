// KV.RangeStream: the response of Range in parts, for ranges of any size. Merged in order, the messages are that
// response.
import { type Clock, etcdError, freeMemory } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { checkRangeStream } from "./check-kv.ts";
import { type HeaderStamp, rangeStreamResponse } from "./kv-encoding.ts";
import { partsAheadMax, rangeStallMs, rangeStreamsMax } from "./limits.ts";
import { type Caller, type Method, type Responses, serverStreaming } from "./method.ts";
import type { PendingResponses } from "./pending-responses.ts";
import { SplitRange } from "./split-range.ts";

const shape = services["etcdserverpb.KV"].RangeStream;
type Parts = Pick<Awaited<ReturnType<Member["rangeParts"]>>, "next" | "release">;

interface RangeStreamDeps {
  readonly member: Pick<Member, "range" | "rangeParts">;
  /** Limits the key-values of sorted ranges in memory, together with those of unary responses. */
  readonly pending: PendingResponses;
  readonly clock: Clock;
  stamp(revision: number): HeaderStamp;
}

export function rangeStreamMethod(deps: RangeStreamDeps): Method {
  const { member, clock, stamp } = deps;
  let running = 0;
  return serverStreaming(shape, async (request, responses, caller) => {
    checkRangeStream(request);
    const parts: Parts =
      request.sortTarget === etcdserverpb.SortTarget.KEY
        ? await member.rangeParts(request, caller.who)
        : await readSorted(request, { ...deps, caller });
    const pace = new FlowControl(caller, { clock, stalled: () => parts.release() });
    try {
      const isWhole = await sendNext(parts, { responses, pace, stamp });
      if (isWhole) return;
      if (running === rangeStreamsMax) throw etcdError("RequestTooManyRequests");
      running++;
      try {
        while (!(await sendNext(parts, { responses, pace, stamp })));
      } finally {
        running--;
      }
    } finally {
      parts.release();
    }
  });
}

/** No key-value can be sent before all are read, so this is a Range, with its limits. */
async function readSorted(
  request: etcdserverpb.RangeRequest,
  { member, pending, caller }: RangeStreamDeps & { readonly caller: Caller },
): Promise<Parts> {
  const whole = await member.range(request, caller.who, caller);
  const { length } = whole.payloads;
  if (!pending.add(length)) throw etcdError("RequestTooManyRequests");
  caller.onOver(() => pending.remove(length));
  return new SplitRange(whole);
}

interface Sending {
  readonly responses: Responses<unknown>;
  readonly pace: FlowControl;
  stamp(revision: number): HeaderStamp;
}

/** @returns whether this was the last part, or the call is over */
async function sendNext(parts: Parts, { responses, pace, stamp }: Sending): Promise<boolean> {
  await pace.ready();
  if (pace.isOver) return true;
  const { part, isLast } = await parts.next();
  if (pace.isOver) return true;
  const response = { header: isLast ? stamp(part.revision) : undefined, result: part };
  const message = Buffer.allocUnsafeSlow(rangeStreamResponse.size(response));
  rangeStreamResponse.writeBefore(response, message, message.length);
  pace.sent(responses.sendEncoded([message]));
  // Otherwise garbage collection pauses everything for some milliseconds every 16 MB.
  responses.onceWritten(() => {
    freeMemory(message.buffer);
    pace.written();
  });
  if (isLast) responses.end();
  return isLast;
}

/** Reads only a few parts ahead of the client. */
class FlowControl {
  readonly #clock: Clock;
  readonly #stalled: () => void;
  #ahead = 0;
  #aheadMax = partsAheadMax;
  #isOver = false;
  #wake: () => void = () => undefined;

  /** @param stalled - called when the client has read nothing for `rangeStallMs` */
  constructor(caller: Caller, { clock, stalled }: { readonly clock: Clock; stalled(): void }) {
    this.#clock = clock;
    this.#stalled = stalled;
    caller.onOver(() => {
      this.#isOver = true;
      this.#wake();
    });
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** @param hasRoom - false: the next part has to wait until all are written */
  sent(hasRoom: boolean): void {
    this.#aheadMax = hasRoom ? partsAheadMax : 1;
    this.#ahead++;
  }

  written(): void {
    if (--this.#ahead < this.#aheadMax) this.#wake();
  }

  /** Resolves when the client has read enough, or the call is over. */
  async ready(): Promise<void> {
    if (this.#isOver || this.#ahead < this.#aheadMax) return;
    const timer = this.#clock.after(rangeStallMs, () => this.#stalled());
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    timer.cancel();
  }
}
