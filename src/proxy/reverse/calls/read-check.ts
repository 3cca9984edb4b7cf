import { StatusCode } from "../../../platform/base/index.ts";
import type { StreamReceiver } from "../../../wire/http2/index.ts";
import { callLimits } from "../limits.ts";
import { type CallDeps, type CallStart, endCall, readonlyText } from "./call-deps.ts";
import { ForwardedCall } from "./forwarded-call.ts";
import { findSingleMessage } from "./request-buffer.ts";

/** Holds a unary request at a read-only proxy until its message shows whether it writes. */
export class ReadCheck implements StreamReceiver {
  readonly #start: CallStart;
  readonly #deps: CallDeps;
  readonly #chunks: Buffer[] = [];
  #bytes = 0;
  #call: ForwardedCall | undefined;
  #isRejected = false;

  constructor(start: CallStart, deps: CallDeps, isWhole: boolean) {
    this.#start = start;
    this.#deps = deps;
    if (isWhole) this.#decide();
  }

  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    if (this.#isRejected) return;
    this.#chunks.push(bytes.subarray(start, end));
    this.#bytes += end - start;
    // The stream's window is not replenished until a member has the request, so it must fit the largest checked one.
    if (this.#chunks.length === 1) this.#start.client.expect(callLimits.checkedBytesMax + 1);
    if (this.#bytes > callLimits.checkedBytesMax) this.#reject();
    else if (isLast) this.#decide();
  }

  onTrailers(): void {
    this.#decide();
  }

  onReset(): void {
    this.#call?.onReset();
  }

  onDrain(): void {
    this.#call?.onDrain();
  }

  #decide(): void {
    const body = Buffer.concat(this.#chunks);
    const message = findSingleMessage(body);
    if (message === undefined || !this.#start.request.method.isHarmless!(message)) {
      this.#reject();
      return;
    }
    this.#call = new ForwardedCall(this.#start, this.#deps, false);
    this.#call.onData(body, 0, body.length, true);
  }

  #reject(): void {
    this.#isRejected = true;
    const code = StatusCode.unimplemented;
    endCall(this.#start.client, { code, message: readonlyText, hasHead: false });
    this.#deps.ended(code);
  }
}
