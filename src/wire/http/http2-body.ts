import { Readable } from "node:stream";
import { Queue } from "../../platform/base/index.ts";
import { type HeaderPair, type Http2Stream, WindowTuner } from "../http2/index.ts";

/** The body of an HTTP/2 request. Reading it lets the client send more. */
export class Http2Body extends Readable {
  readonly #window: WindowTuner;
  readonly #chunks = new Queue<Buffer>();
  #isWhole: boolean;
  #isWanted = false;

  constructor(stream: Http2Stream, isWhole: boolean) {
    super();
    this.#window = new WindowTuner(stream, { memory: stream.memory });
    this.#isWhole = isWhole;
  }

  accept(chunk: Buffer | undefined, { isLast }: { readonly isLast: boolean }): void {
    if (chunk !== undefined && chunk.length > 0) this.#chunks.push(chunk);
    this.#isWhole ||= isLast;
    this.#give();
  }

  override _read(): void {
    this.#isWanted = true;
    this.#give();
  }

  #give(): void {
    while (this.#isWanted) {
      const chunk = this.#chunks.shift();
      if (chunk === undefined) break;
      this.#window.consume(chunk.length);
      this.#isWanted = this.push(chunk);
    }
    if (this.#isWanted && this.#isWhole) {
      this.#isWanted = false;
      this.push(null);
    }
  }
}

/** The response to an HTTP/2 request. */
export class Http2ResponseWriter {
  readonly #stream: Http2Stream;
  readonly #goneListeners: (() => void)[] = [];
  #drained: PromiseWithResolvers<void> | undefined;
  #isLost = false;

  constructor(stream: Http2Stream) {
    this.#stream = stream;
  }

  /** The client has disconnected or reset the stream. */
  get isLost(): boolean {
    return this.#isLost;
  }

  onGone(listener: () => void): void {
    if (this.#isLost) listener();
    else this.#goneListeners.push(listener);
  }

  begin(status: number, fields: readonly HeaderPair[]): void {
    this.#stream.sendHeaders([[":status", String(status)], ...fields]);
  }

  /** Resolves when the client can accept more data. */
  async write(bytes: Buffer): Promise<void> {
    if (this.#isLost || this.#stream.sendPieces([bytes])) return;
    this.#drained = Promise.withResolvers();
    await this.#drained.promise;
  }

  finish(): void {
    this.#stream.finish();
  }

  drained(): void {
    this.#drained?.resolve();
  }

  lose(): void {
    this.#isLost = true;
    this.#drained?.resolve();
    for (const listener of this.#goneListeners) listener();
  }
}
