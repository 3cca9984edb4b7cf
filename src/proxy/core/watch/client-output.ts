import { Holding, Queue } from "../../../platform/base/index.ts";
import type { ResponseStream, StatusError } from "../../../wire/grpc/index.ts";

/** The memory of a queued response, excluding its bytes. */
const entryBytes = 300;

/** Queues the responses that a client has no room for. Events that several of its watchers get count only once. */
export class ClientOutput {
  readonly #call: ResponseStream<Buffer>;
  readonly #onChange: () => void;
  /** Exists while the call has no room. A view keeps its whole buffer in memory, so that is what counts. */
  #backlog: { readonly queue: Queue<readonly Buffer[]>; readonly buffers: Set<ArrayBufferLike> } | undefined;
  #holding: Holding | undefined;
  #bytes = 0;
  #error: StatusError | undefined;

  /** `onChange` is called when `isFull` has changed. */
  constructor(call: ResponseStream<Buffer>, onChange: () => void) {
    this.#call = call;
    this.#onChange = onChange;
    // The connection may be in the middle of a write.
    call.onDrain(() => queueMicrotask(() => this.#flush()));
  }

  get isFull(): boolean {
    return this.#backlog !== undefined;
  }

  /** What has been queued since the client last caught up. */
  get queuedBytes(): number {
    return this.#bytes;
  }

  send(pieces: readonly Buffer[]): void {
    if (this.#backlog !== undefined) {
      const { queue, buffers } = this.#backlog;
      const { buffer } = pieces.at(-1)!;
      queue.push(pieces);
      this.#charge(this.#bytes + entryBytes + (buffers.has(buffer) ? 0 : buffer.byteLength));
      buffers.add(buffer);
    } else if (!this.#call.sendEncoded(pieces)) {
      // The call is already charged for this buffer.
      this.#backlog = { queue: new Queue(), buffers: new Set([pieces.at(-1)!.buffer]) };
      this.#onChange();
    }
  }

  /** Ends the call after the queued responses. */
  fail(error: StatusError): void {
    if (this.#backlog?.queue.first === undefined) this.#call.fail(error);
    else this.#error = error;
  }

  #flush(): void {
    const queue = this.#backlog?.queue;
    if (queue === undefined) return;
    while (queue.length > 0) if (!this.#call.sendEncoded(queue.shift()!)) return;
    this.#backlog = undefined;
    this.#charge(0);
    if (this.#error === undefined) this.#onChange();
    else this.#call.fail(this.#error);
  }

  #charge(bytes: number): void {
    this.#bytes = bytes;
    this.#holding ??= new Holding(this.#call.memory);
    this.#holding.set(bytes);
  }
}
