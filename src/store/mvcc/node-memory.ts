import { assert } from "../../platform/base/index.ts";

/** Large enough that malloc maps it separately, so that only the pages in use take memory. */
const chunkBytes = 1 << 20;

/** A node's number. Those of released nodes are reused. */
export type NodeId = number;

/**
 * Blocks of one size, by number, outside the JavaScript heap: the garbage collector sees one buffer for hundreds of
 * them, and a new one needs no allocation.
 */
export class NodeMemory {
  readonly nodeWords: number;
  /** The chunks, with several views each. A node is in chunk `id >>> chunkShift`, from word `start(id)` on. */
  readonly words: Int32Array[] = [];
  readonly bytes: Buffer[] = [];
  readonly #doubles: Float64Array[] = [];
  readonly chunkShift: number;
  readonly #mask: number;
  readonly #wordsShift: number;
  readonly #free: NodeId[] = [];
  #nodes = 0;

  /** @param nodeBytes a power of two */
  constructor(nodeBytes: number) {
    this.nodeWords = nodeBytes / 4;
    this.#wordsShift = Math.log2(this.nodeWords);
    this.chunkShift = Math.log2(chunkBytes / nodeBytes);
    this.#mask = chunkBytes / nodeBytes - 1;
    assert(Number.isInteger(this.#wordsShift), "the size of a node is a power of two");
  }

  /** Nodes in use. */
  get count(): number {
    return this.#nodes - this.#free.length;
  }

  /** The node keeps its old content. */
  allocate(): NodeId {
    const id = this.#free.pop() ?? this.#nodes++;
    if (id >>> this.chunkShift === this.words.length) this.#addChunk(new ArrayBuffer(chunkBytes));
    return id;
  }

  #addChunk(memory: ArrayBuffer): void {
    this.words.push(new Int32Array(memory));
    this.bytes.push(Buffer.from(memory));
    this.#doubles.push(new Float64Array(memory));
  }

  release(id: NodeId): void {
    this.#free.push(id);
  }

  start(id: NodeId): number {
    return (id & this.#mask) << this.#wordsShift;
  }

  word(id: NodeId, at: number): number {
    return this.words[id >>> this.chunkShift]![this.start(id) + at]!;
  }

  setWord(id: NodeId, at: number, value: number): void {
    this.words[id >>> this.chunkShift]![this.start(id) + at] = value;
  }

  /** The double in the node's first two words. */
  double(id: NodeId): number {
    return this.#doubles[id >>> this.chunkShift]![this.start(id) >>> 1]!;
  }

  setDouble(id: NodeId, value: number): void {
    this.#doubles[id >>> this.chunkShift]![this.start(id) >>> 1] = value;
  }
}
