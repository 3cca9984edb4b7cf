import type { Blocks } from "./blocks.ts";
import { BoltError } from "./errors.ts";
import { elementBytes, type PageKind, pageHeaderBytes, pageKinds, readUint64 } from "./format.ts";
import { pageRunBytesMax } from "./limits.ts";
import type { Meta } from "./meta.ts";

/** A page with part of a tree, including its overflow. */
export interface BoltPage {
  /** Describes the page's location in error messages, such as `page 7`, or `bucket meta` for an inline page. */
  readonly place: string;
  readonly kind: "branch" | "leaf";
  readonly count: number;
  /** Starts with the page's header. */
  readonly bytes: Buffer;
}

export function corrupt(place: string, fault: string): BoltError {
  return new BoltError("corrupt", `Cannot read the bbolt file: ${place} has ${fault}`);
}

/** The pages of one file. Everything that a page claims is checked before anything is read or allocated for it. */
export class Pages {
  readonly #blocks: Blocks;
  readonly #meta: Meta;

  constructor(blocks: Blocks, meta: Meta) {
    this.#blocks = blocks;
    this.#meta = meta;
  }

  /**
   * The result is a promise only if the page is not cached, because a scan visits hundreds of pages in each block.
   * @param from Describes the referring page or bucket in error messages.
   */
  read(id: number, from: string): BoltPage | Promise<BoltPage> {
    const { pageBytes, pageCount } = this.#meta;
    if (id < 2 || id >= pageCount) {
      throw corrupt(from, `a reference to page ${id}; expected 2 to ${pageCount - 1}`);
    }
    const first = this.#blocks.read(id * pageBytes, pageBytes);
    return first instanceof Promise ? first.then((bytes) => this.#parse(id, bytes)) : this.#parse(id, first);
  }

  #parse(id: number, first: Buffer): BoltPage | Promise<BoltPage> {
    const { pageBytes, pageCount } = this.#meta;
    const place = `page ${id}`;
    const foundId = readUint64(first, 0);
    if (foundId !== id) throw corrupt(place, `the number ${foundId}`);
    const overflow = first.readUInt32LE(12);
    if (overflow >= pageCount - id) {
      throw corrupt(place, `${overflow} pages of overflow, ${pageCount - id - 1} at most are left`);
    }
    const runBytes = (overflow + 1) * pageBytes;
    if (runBytes > pageRunBytesMax) {
      throw new BoltError(
        "limit",
        `Cannot read the bbolt file: ${place} has ${runBytes} bytes, ${pageRunBytesMax} are allowed`,
      );
    }
    const kind = readTreeKind(first, place);
    const count = readElementCount(first, runBytes, place);
    const bytes = overflow === 0 ? first : this.#blocks.read(id * pageBytes, runBytes);
    if (bytes instanceof Promise) return bytes.then((run) => ({ place, kind, count, bytes: run }));
    return { place, kind, count, bytes };
  }
}

/** Parses the leaf that bbolt stores inline in a small bucket's value. Its page ID is 0 and is not checked. */
export function inlinePage(bytes: Buffer, place: string): BoltPage {
  if (bytes.length < pageHeaderBytes) {
    throw corrupt(place, `${bytes.length} bytes, a page has ${pageHeaderBytes} or more`);
  }
  const kind = readTreeKind(bytes, place);
  if (kind !== "leaf") throw corrupt(place, `a ${kind} page; expected a leaf`);
  return { place, kind, count: readElementCount(bytes, bytes.length, place), bytes };
}

function readTreeKind(header: Buffer, place: string): "branch" | "leaf" {
  const flags = header.readUInt16LE(8);
  if (flags === pageKinds.branch) return "branch";
  if (flags === pageKinds.leaf) return "leaf";
  const kind = Object.keys(pageKinds).find((name) => pageKinds[name as PageKind] === flags);
  throw corrupt(place, `kind ${kind ?? flags}; expected branch or leaf`);
}

function readElementCount(header: Buffer, runBytes: number, place: string): number {
  const count = header.readUInt16LE(10);
  const countMax = Math.floor((runBytes - pageHeaderBytes) / elementBytes);
  if (count > countMax) throw corrupt(place, `${count} elements, has room for ${countMax}`);
  return count;
}

/** An element of a branch. The key is a view of the page. */
export interface BranchElement {
  readonly key: Buffer;
  readonly pageId: number;
}

/** Parses a branch's elements, and checks that there are some, that they lie within the page and are in key order. */
export function branchElements({ bytes, count, place }: BoltPage): BranchElement[] {
  if (count === 0) throw corrupt(place, "no elements, a branch has one or more");
  const elements: BranchElement[] = [];
  let last: Buffer | undefined;
  for (let n = 0; n < count; n++) {
    const at = pageHeaderBytes + n * elementBytes;
    const keyStart = at + bytes.readUInt32LE(at);
    const keyEnd = keyStart + bytes.readUInt32LE(at + 4);
    if (keyEnd > bytes.length) throw outside(place, n);
    const key = bytes.subarray(keyStart, keyEnd);
    if (last !== undefined && last.compare(key) >= 0) throw outOfOrder(place, n);
    last = key;
    elements.push({ key, pageId: readUint64(bytes, at + 8) });
  }
  return elements;
}

export function outside(place: string, n: number): Error {
  return corrupt(place, `an element, ${n}, that lies outside of it`);
}

export function outOfOrder(place: string, n: number): Error {
  return corrupt(place, `element ${n} out of order`);
}
