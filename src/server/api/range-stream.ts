// KV.RangeStream sends a range of any size as a series of messages. Merging the messages in order yields the response
// that Range would return.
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
    // This reserves memory for the part being read. The stream itself accounts for the queued parts.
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
  // The buffer is freed explicitly. Left to the garbage collector, every 16 MB would cause a pause of some ms.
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

  /** @param hasRoom - if false, the next part waits until all queued parts are written */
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
