import { assert } from "../../platform/base/index.ts";
import { LargeMessage, type ResponseStream } from "../../wire/grpc/index.ts";
import type { LargeOutput, LargeRevision, MemberKv } from "../core/index.ts";
import { nextSlice, SliceSource } from "./slice-source.ts";

interface SenderDeps {
  readonly kv: Pick<MemberKv, "pace">;
  readonly call: Pick<ResponseStream<unknown>, "sendEncoded" | "sendLarge" | "onceWritten" | "onOver" | "memory">;
}

/** Sends the large revisions of one watch stream, one at a time. */
export class LargeRevisionSender {
  readonly #deps: SenderDeps;
  #large: LargeRevision | undefined;
  #written: PromiseWithResolvers<void> | undefined;
  #isOver = false;

  constructor(deps: SenderDeps) {
    this.#deps = deps;
    deps.call.onOver(() => {
      this.#isOver = true;
      // This also ends a read in progress.
      this.#large?.held.release();
      this.#written?.resolve();
    });
  }

  get isSending(): boolean {
    return this.#large !== undefined;
  }

  /**
   * Sends a revision. To bound memory, each response is read only after the previous one has been written.
   * @throws {EtcdError | BackendError}
   */
  async send(large: LargeRevision): Promise<void> {
    const { kv, call } = this.#deps;
    this.#large = large;
    let reservedBytes = 0;
    try {
      const { keptBytes } = large;
      await call.memory.grow(keptBytes);
      reservedBytes = keptBytes;
      const reader = kv.pace(large.read(), large.held);
      while (!this.#isOver && (await sendNext(reader, call)) && !this.#isOver) {
        this.#written = Promise.withResolvers();
        call.onceWritten(this.#written.resolve);
        await this.#written.promise;
      }
    } finally {
      call.memory.shrink(reservedBytes);
      large.held.release();
      this.#large = undefined;
    }
  }
}

/**
 * Sends the next response. This is a separate function so that no variable keeps the response in memory while the
 * caller waits for the client.
 * @returns false if there are no more responses
 */
async function sendNext(
  reader: { next(): LargeOutput | undefined | Promise<LargeOutput | undefined> },
  call: SenderDeps["call"],
): Promise<boolean> {
  const output = await reader.next();
  if (output === undefined) return false;
  if (output.kind === "response") {
    call.sendEncoded(output.pieces);
    return true;
  }
  assert(output.kind === "length", "slices follow a length");
  const closed = Promise.withResolvers<void>();
  const next = () => nextSlice(reader, toSlice);
  call.sendLarge(new LargeMessage(new SliceSource({ length: output.bytes, next, onClose: closed.resolve })));
  await closed.promise;
  return true;
}

function toSlice(output: LargeOutput): Buffer {
  assert(output.kind === "slice", "only slices follow a length");
  return output.bytes;
}
