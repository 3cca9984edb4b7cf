import { BoltError } from "./errors.ts";
import { blockBytes, blocksMax } from "./limits.ts";

/** A file, or a substitute for one. */
export interface BoltSource {
  readonly sizeBytes: number;
  /** Exactly `length` bytes from `offset`: never requested beyond `sizeBytes`. They must not change afterwards. */
  read(offset: number, length: number): Promise<Buffer>;
}

/**
 * Reads a source in large aligned blocks and caches the last used ones: neighbouring pages need only one read. While
 * blocks are requested in order, the next one is read ahead.
 */
export class Blocks {
  readonly #source: BoltSource;
  /** The cached blocks by block number, with the least recently used one first. */
  readonly #blocks = new Map<number, Buffer>();
  #lastUsed = -1;
  #lastRead = Number.NaN;
  #ahead: { readonly number: number; readonly block: Promise<Buffer> } | undefined;

  constructor(source: BoltSource) {
    this.#source = source;
  }

  get sizeBytes(): number {
    return this.#source.sizeBytes;
  }

  /** A view of the bytes, which must lie within the source. The result is a promise only if they are not cached. */
  read(offset: number, length: number): Buffer | Promise<Buffer> {
    const number = Math.floor(offset / blockBytes);
    const start = offset - number * blockBytes;
    if (start + length > blockBytes) return this.#readExactly(offset, length);
    const block = this.#blocks.get(number);
    if (block === undefined) return this.#load(number).then((loaded) => loaded.subarray(start, start + length));
    if (number !== this.#lastUsed) this.#use(number, block);
    return block.subarray(start, start + length);
  }

  #use(number: number, block: Buffer): void {
    this.#blocks.delete(number);
    if (this.#blocks.size >= blocksMax) this.#blocks.delete(this.#blocks.keys().next().value!);
    this.#blocks.set(number, block);
    this.#lastUsed = number;
  }

  async #load(number: number): Promise<Buffer> {
    const isAhead = this.#ahead?.number === number;
    const reading = isAhead ? this.#ahead!.block : this.#readBlock(number);
    if (isAhead) this.#ahead = undefined;
    if (isAhead || number === this.#lastRead + 1) this.#readAhead(number + 1);
    this.#lastRead = number;
    const block = await reading;
    this.#use(number, block);
    return block;
  }

  #readAhead(number: number): void {
    if (number * blockBytes >= this.sizeBytes || this.#blocks.has(number)) return;
    this.#ahead = { number, block: this.#readBlock(number) };
    // A failure matters only if the block is requested.
    this.#ahead.block.catch(() => undefined);
  }

  #readBlock(number: number): Promise<Buffer> {
    const offset = number * blockBytes;
    return this.#readExactly(offset, Math.min(blockBytes, this.sizeBytes - offset));
  }

  async #readExactly(offset: number, length: number): Promise<Buffer> {
    const bytes = await this.#source.read(offset, length);
    if (bytes.length === length) return bytes;
    throw new BoltError(
      "corrupt",
      `Unexpected end of the bbolt file at byte ${offset + bytes.length}; expected ${this.sizeBytes} bytes`,
    );
  }
}
