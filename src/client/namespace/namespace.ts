import { prefixEnd } from "../../platform/base/index.ts";

/** Marks a range that has no end. */
const openEnd = Buffer.from([0]);

interface KeyRange {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

/** Clients see only the keys below a prefix, without the prefix. An empty prefix changes nothing. */
export class Namespace {
  readonly #prefix: Buffer;
  /** The first key that sorts after all keys with the prefix. */
  readonly #end: Buffer;

  constructor(prefix: string | Uint8Array) {
    this.#prefix = Buffer.from(prefix);
    this.#end = prefixEnd(this.#prefix);
  }

  get isWhole(): boolean {
    return this.#prefix.length === 0;
  }

  /** An empty key stays empty, so that the cluster rejects it with its own error. */
  key(key: Buffer): Buffer {
    return this.isWhole || key.length === 0 ? key : Buffer.concat([this.#prefix, key]);
  }

  rangeEnd(end: Buffer): Buffer {
    if (this.isWhole || end.length === 0) return end;
    return end.equals(openEnd) ? this.#end : Buffer.concat([this.#prefix, end]);
  }

  range<Message extends KeyRange>(message: Message): Message {
    return { ...message, key: this.key(message.key), rangeEnd: this.rangeEnd(message.rangeEnd) };
  }

  /** Like `range`, but for a watch, where an empty key is valid and means the smallest possible key. */
  watched({ key, rangeEnd }: KeyRange): KeyRange {
    const first = key.length === 0 && !this.isWhole ? openEnd : key;
    return { key: this.key(first), rangeEnd: this.rangeEnd(rangeEnd) };
  }

  has(key: Buffer): boolean {
    return key.subarray(0, this.#prefix.length).equals(this.#prefix);
  }

  /** The key as clients see it. */
  shown(key: Buffer): Buffer {
    return key.subarray(this.#prefix.length);
  }
}
