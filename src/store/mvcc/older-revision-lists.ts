import { IdTable } from "./id-table.ts";
import { LongList } from "./long-list.ts";

// Most keys with earlier revisions have just one: a delete, or a put between two compactions. Such a list is two
// numbers outside the JavaScript heap, so that the garbage collector does not scan a list for each of a million deleted
// keys. Its handle is an odd number.

/** Each chunk takes 128 KiB. */
const chunkShift = 13;
const chunkLists = 1 << chunkShift;
/** A list with more numbers becomes a `LongList`. A key that is never compacted may get a hundred million revisions. */
const arrayLengthMax = 4_096;

/** A key's earlier revisions, oldest first, with two numbers each: main, and 2 * sub (+ 1 for a tombstone). */
export type OlderList = Pick<readonly number[], "length" | "at">;

/** Lists of earlier revisions, by a numeric handle above 0. Handles of removed lists are reused. */
export class OlderRevisionLists {
  readonly #single: Float64Array[] = [];
  readonly #freeSingle: number[] = [];
  #singleEnd = 0;
  readonly #many = new IdTable<number[] | LongList>();

  /** @param older not empty; owned by the lists from now on */
  add(older: number[] | LongList): number {
    return older.length === 2 ? this.addOne(older.at(0)!, older.at(1)!) : (this.#many.add(older) + 1) * 2;
  }

  addOne(main: number, packed: number): number {
    const place = this.#freeSingle.pop() ?? this.#singleEnd++;
    const chunk = place >>> chunkShift;
    if (chunk === this.#single.length) this.#single.push(new Float64Array(2 * chunkLists));
    const at = 2 * (place & (chunkLists - 1));
    this.#single[chunk]![at] = main;
    this.#single[chunk]![at + 1] = packed;
    return place * 2 + 1;
  }

  get(handle: number): OlderList {
    return this.#find(handle);
  }

  #find(handle: number): number[] | LongList {
    if (handle % 2 === 0) return this.#many.get(handle / 2 - 1);
    const place = handle >>> 1;
    const chunk = this.#single[place >>> chunkShift]!;
    const at = 2 * (place & (chunkLists - 1));
    return [chunk[at]!, chunk[at + 1]!];
  }

  /** Appends a revision to the list. Returns its handle, which may have changed. */
  push(handle: number, main: number, packed: number): number {
    const before = this.#find(handle);
    if (handle % 2 === 0 && (before instanceof LongList || before.length < arrayLengthMax)) {
      before.push(main, packed);
      return handle;
    }
    const grown = [...(before as number[]), main, packed];
    this.remove(handle);
    return this.add(grown.length > arrayLengthMax ? new LongList(grown) : grown);
  }

  /** Removes the first `count` numbers. Returns the list's handle, which may have changed, or 0 if nothing is left. */
  dropFirst(handle: number, count: number): number {
    const before = this.#find(handle);
    const length = before.length - count;
    if (before instanceof LongList && length > arrayLengthMax / 2) {
      before.dropFirst(count);
      return handle;
    }
    this.remove(handle);
    if (length === 0) return 0;
    return this.add(
      Array.isArray(before) ? before.slice(count) : Array.from({ length }, (_, at) => before.at(count + at)!),
    );
  }

  remove(handle: number): void {
    if (handle % 2 === 0) this.#many.remove(handle / 2 - 1);
    else this.#freeSingle.push(handle >>> 1);
  }
}

export function packOlder(sub: number, isTombstone: boolean): number {
  return sub * 2 + (isTombstone ? 1 : 0);
}

/** Index (an even number) of the newest earlier revision with main <= `main`; -2 if all are newer. */
export function olderAt(older: OlderList, main: number): number {
  let low = 0;
  let high = older.length / 2;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (older.at(middle * 2)! <= main) low = middle + 1;
    else high = middle;
  }
  return low * 2 - 2;
}

export function olderRevision(older: OlderList, place: number): { main: number; sub: number } {
  return { main: older.at(place)!, sub: Math.floor(older.at(place + 1)! / 2) };
}

export function olderIsTombstone(older: OlderList, place: number): boolean {
  return older.at(place + 1)! % 2 === 1;
}
