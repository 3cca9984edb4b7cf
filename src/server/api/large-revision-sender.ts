import { assert } from "../../platform/base/index.ts";
import { LargeMessage } from "../../wire/grpc/index.ts";
import type { LargeOutput, LargeRevision, MemberKv } from "../core/index.ts";
import type { Caller, Responses } from "./method.ts";
import { nextSlice, SliceSource } from "./slice-source.ts";

interface SenderDeps {
  readonly kv: Pick<MemberKv, "pace">;
  readonly responses: Pick<Responses<unknown>, "sendEncoded" | "sendLarge" | "onceWritten">;
  readonly caller: Pick<Caller, "onOver" | "memory">;
}

/** Sends the large revisions of one watch stream, one at a time. */
export class LargeRevisionSender {
  readonly #deps: SenderDeps;
  #large: LargeRevision | undefined;
  #written: PromiseWithResolvers<void> | undefined;
  #isOver = false;

  constructor(deps: SenderDeps) {
    this.#deps = deps;
    deps.caller.onOver(() => {
      this.#isOver = true;
      // This also ends a read in progress.
      this.#large?.held.release();
      this.#written?.resolve();
    });
  }

  get isSending(): boolean {
    return this.#large !== undefined;
  }

  /** Reads each response when the one before has left the process. @throws {EtcdError | BackendError} */
  async send(large: LargeRevision): Promise<void> {
    const { kv, responses, caller } = this.#deps;
    this.#large = large;
    let reservedBytes = 0;
    try {
      const { keptBytes } = large;
      await caller.memory.grow(keptBytes);
      reservedBytes = keptBytes;
      const reader = kv.pace(large.read(), large.held);
      while (!this.#isOver && (await sendNext(reader, responses)) && !this.#isOver) {
        this.#written = Promise.withResolvers();
        responses.onceWritten(this.#written.resolve);
        await this.#written.promise;
      }
    } finally {
      caller.memory.shrink(reservedBytes);
      large.held.release();
      this.#large = undefined;
    }
  }
}

/** A function of its own, so that no response is kept while the client reads it. @returns false at the end */
async function sendNext(
  reader: { next(): LargeOutput | undefined | Promise<LargeOutput | undefined> },
  responses: SenderDeps["responses"],
): Promise<boolean> {
  const output = await reader.next();
  if (output === undefined) return false;
  if (output.kind === "response") {
    responses.sendEncoded(output.pieces);
    return true;
  }
  assert(output.kind === "length", "slices follow a length");
  const closed = Promise.withResolvers<void>();
  const next = () => nextSlice(reader, toSlice);
  responses.sendLarge(new LargeMessage(new SliceSource({ length: output.bytes, next, onClose: closed.resolve })));
  await closed.promise;
  return true;
}

function toSlice(output: LargeOutput): Buffer {
  assert(output.kind === "slice", "only slices follow a length");
  return output.bytes;
}
