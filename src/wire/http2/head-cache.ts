import type { FirstHeads } from "./first-heads.ts";
import type { HeaderList, HpackDecoder } from "./hpack-decoder.ts";

interface CachedHead<Head> {
  readonly block: Buffer;
  readonly tableGeneration: number;
  readonly head: Head;
}

/** Number of heads cached per connection; a client repeats a handful of methods. A power of two. */
const cachedHeads = 16;
/** Longer header blocks are not cached, because they contain literals that rarely repeat. */
const cachedBlockBytes = 256;

/** FNV-1a over the block, reduced to the number of slots. */
function hashToSlot(bytes: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return (hash ^ (hash >>> 16)) & (cachedHeads - 1);
}

function isSame(block: Buffer, bytes: Buffer, start: number): boolean {
  for (let at = 0; at < block.length; at++) if (block[at] !== bytes[start + at]) return false;
  return true;
}

/** Whether a block begins with a new size of the dynamic table (RFC 7541 section 6.3). */
function isResizing(firstByte: number): boolean {
  return (firstByte & 0xe0) === 0x20;
}

/**
 * Returns the cached head if a header block repeats byte for byte and the dynamic table has not changed since, as in
 * nearly every gRPC request or response after the first few.
 */
export class HeadCache<Head> {
  readonly #decoder: HpackDecoder;
  readonly #headOf: (list: HeaderList) => Head;
  readonly #firstHeads: FirstHeads<Head> | undefined;
  /** Allocated on first use: many connections never repeat a head. */
  #slots: (CachedHead<Head> | undefined)[] | undefined;

  /** `headOf` checks and interprets a list; it may throw a StreamError. */
  constructor(decoder: HpackDecoder, headOf: (list: HeaderList) => Head, firstHeads?: FirstHeads<Head>) {
    this.#decoder = decoder;
    this.#headOf = headOf;
    this.#firstHeads = firstHeads;
  }

  /** The cached head of this block, or undefined. */
  find(bytes: Buffer, start: number, end: number): Head | undefined {
    if (this.#slots === undefined || end - start > cachedBlockBytes) return undefined;
    const cached = this.#slots[hashToSlot(bytes, start, end)];
    if (cached === undefined || cached.tableGeneration !== this.#decoder.tableGeneration) {
      return undefined;
    }
    return cached.block.length === end - start && isSame(cached.block, bytes, start) ? cached.head : undefined;
  }

  /**
   * Decodes and checks a block; undefined if its list is over the limit.
   * @throws {ConnectionError} COMPRESSION_ERROR
   * @throws {StreamError} PROTOCOL_ERROR if the list is malformed
   */
  read(bytes: Buffer, start: number, end: number): Head | undefined {
    const tableGeneration = this.#decoder.tableGeneration;
    const isShort = end - start <= cachedBlockBytes;
    const first = tableGeneration === 0 && isShort ? this.#firstHeads : undefined;
    const known = first?.find(bytes, start, end);
    if (known !== undefined) {
      this.#decoder.add(known.added);
      return known.head;
    }
    const list = this.#decoder.decode(bytes, start, end);
    if (list.isTooLarge) return undefined;
    const head = this.#headOf(list);
    const isRepeatable = tableGeneration === this.#decoder.tableGeneration;
    if (!isRepeatable && !isResizing(bytes[start]!)) {
      first?.keep(bytes, start, end, { head, added: this.#decoder.tableFields });
    }
    if (isRepeatable && isShort) {
      const block = Buffer.from(bytes.subarray(start, end));
      this.#slots ??= new Array(cachedHeads);
      this.#slots[hashToSlot(bytes, start, end)] = { block, tableGeneration, head };
    }
    return head;
  }
}
