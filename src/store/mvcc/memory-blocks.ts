// Raw memory in blocks, to be restored later: an index of millions of keys need not be serialized entry by entry.

import type { Slicer } from "../../platform/base/index.ts";
import { IndexImageError } from "./errors.ts";

/** A list of numbers is split into blocks of this many; the last one is shorter. */
const pieceNumbers = 1 << 16;
/** Byte strings are concatenated up to this size. */
const textsBytes = 1 << 20;

export class BlockWriter {
  /** The large ones are views of the saved memory. */
  readonly blocks: Buffer[] = [];
  readonly #slicer: Slicer;

  constructor(slicer: Slicer) {
    this.#slicer = slicer;
  }

  memory({ buffer, byteOffset, byteLength }: ArrayBufferView): void {
    this.blocks.push(Buffer.from(buffer as ArrayBuffer, byteOffset, byteLength));
  }

  async numbers(values: Iterable<number>): Promise<void> {
    let piece = new Float64Array(pieceNumbers);
    let filled = 0;
    for (const value of values) {
      piece[filled++] = value;
      if (filled < pieceNumbers) continue;
      this.memory(piece);
      piece = new Float64Array(pieceNumbers);
      filled = 0;
      if (this.#slicer.isDue) await this.#slicer.pause();
    }
    this.memory(piece.slice(0, filled));
  }

  async texts(texts: readonly (Buffer | undefined)[]): Promise<void> {
    // 0 stands for a missing text, else it is the length + 1.
    await this.numbers(texts.map((text) => (text === undefined ? 0 : text.length + 1)));
    let group: Buffer[] = [];
    let bytes = 0;
    for (const text of texts) {
      if (text === undefined) continue;
      group.push(text);
      bytes += text.length;
      if (bytes < textsBytes) continue;
      this.memory(Buffer.concat(group));
      [group, bytes] = [[], 0];
      if (this.#slicer.isDue) await this.#slicer.pause();
    }
    this.memory(Buffer.concat(group));
  }
}

export class BlockReader {
  readonly #blocks: readonly Buffer[];
  readonly #slicer: Slicer;
  #next = 0;

  /** @param blocks each with its own memory, which the restored structures take over */
  constructor(blocks: readonly Buffer[], slicer: Slicer) {
    this.#blocks = blocks;
    this.#slicer = slicer;
  }

  get isAtEnd(): boolean {
    return this.#next === this.#blocks.length;
  }

  #block(): Buffer {
    const block = this.#blocks[this.#next++];
    if (block === undefined) throw new IndexImageError("it is truncated");
    return block;
  }

  /** @param byteLength a shorter block is padded with zeros */
  memory(byteLength: number): ArrayBuffer {
    const block = this.#block();
    if (block.length === byteLength && block.buffer.byteLength === byteLength) {
      return block.buffer as ArrayBuffer;
    }
    if (block.length > byteLength) throw new IndexImageError("a block is too long");
    const memory = new ArrayBuffer(byteLength);
    block.copy(Buffer.from(memory));
    return memory;
  }

  async numbers(): Promise<number[]> {
    const all: number[] = [];
    for (;;) {
      const block = this.#block();
      const count = block.length / 8;
      const piece = new Float64Array(block.buffer as ArrayBuffer, block.byteOffset, count);
      for (const value of piece) all.push(value);
      if (count < pieceNumbers) return all;
      if (this.#slicer.isDue) await this.#slicer.pause();
    }
  }

  async texts(): Promise<(Buffer | undefined)[]> {
    const texts: (Buffer | undefined)[] = [];
    let group: Buffer | undefined;
    let at = 0;
    for (const lengthAndOne of await this.numbers()) {
      if (lengthAndOne === 0) {
        texts.push(undefined);
        continue;
      }
      group ??= this.#block();
      const end = at + lengthAndOne - 1;
      texts.push(Buffer.from(group.subarray(at, end)));
      at = end;
      if (at < textsBytes) continue;
      [group, at] = [undefined, 0];
      if (this.#slicer.isDue) await this.#slicer.pause();
    }
    // A full group is followed by an empty one.
    if (group === undefined) this.#block();
    return texts;
  }
}
