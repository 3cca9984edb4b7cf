import { assert } from "../../platform/base/index.ts";

/** A chunk is large enough for malloc to map it separately, so untouched pages take no memory. */
const chunkBytes = 1 << 20;

/** Identifies a node. The IDs of released nodes are reused. */
export type NodeId = number;

/**
 * Allocates fixed-size nodes outside the JavaScript heap. Hundreds of nodes share one buffer, so the garbage collector
 * has few objects to track, and a new node rarely needs an allocation.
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

  /** Allocates a node without clearing it, so a reused node still has its old content. */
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
