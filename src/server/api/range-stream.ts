// KV.RangeStream: the response of Range in parts, for ranges of any size. Merged in order, the messages are that
// response.
import { freeMemory } from "../../platform/base/index.ts";
import { type ResponseStream, type ServerCall, type ServiceMethod, serverStreaming } from "../../wire/grpc/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { heldStepBytes, type Member } from "../core/index.ts";
import { identify } from "./call-credentials.ts";
import { checkRangeStream } from "./check-kv.ts";
import { type HeaderStamp, rangeStreamResponse } from "./kv-encoding.ts";
import { partsAheadMax } from "./limits.ts";

const shape = services["etcdserverpb.KV"].RangeStream;
type Parts = Pick<Awaited<ReturnType<Member["kv"]["rangeParts"]>>, "next">;

interface RangeStreamDeps {
  readonly member: Pick<Member, "kv" | "users">;
  stamp(revision: number): HeaderStamp;
}

export function rangeStreamMethod({ member, stamp }: RangeStreamDeps): ServiceMethod {
  return serverStreaming(shape, async (request, call) => {
    checkRangeStream(request);
    // For the part that is being read. The stream counts those that are queued.
    await call.memory.grow(heldStepBytes);
    const parts = await member.kv.rangeParts(request, identify(member, call), call);
    const pace = new FlowControl(call);
    while (!(await sendNext(parts, { call, pace, stamp })));
  });
}

interface Sending {
  readonly call: ResponseStream<unknown>;
  readonly pace: FlowControl;
  stamp(revision: number): HeaderStamp;
}

/** @returns whether this was the last part, or the call is over */
async function sendNext(parts: Parts, { call, pace, stamp }: Sending): Promise<boolean> {
  await pace.ready();
  if (pace.isOver) return true;
  const { part, isLast } = await parts.next();
  if (pace.isOver) return true;
  const response = { header: isLast ? stamp(part.revision) : undefined, result: part };
  const message = Buffer.allocUnsafeSlow(rangeStreamResponse.size(response));
  rangeStreamResponse.writeBefore(response, message, message.length);
  pace.sent(call.sendEncoded([message]));
  // Otherwise garbage collection pauses everything for some milliseconds every 16 MB.
  call.onceWritten(() => {
    freeMemory(message.buffer);
    pace.written();
  });
  if (isLast) call.end();
  return isLast;
}

/** Reads only a few parts ahead of the client. */
class FlowControl {
  #ahead = 0;
  #aheadMax = partsAheadMax;
  #isOver = false;
  #wake: () => void = () => undefined;

  constructor(call: ServerCall) {
    call.onOver(() => {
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
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
  }
}
