// Deferred reads fetch a response's key-values after the request's outcome is decided, from a `HeldHistory`. A gRPC
// message begins with its length, so each range is measured first. A small result is kept in memory from that pass. A
// large result is read from the store again as the client receives it.
import { etcdError } from "../../platform/base/index.ts";
import { type etcdserverpb, sizeDelimited } from "../../wire/protobuf/index.ts";
import {
  type HeldHistory,
  heldStepBytes,
  heldStepRecords,
  isMissing,
  type Key,
  type Payload,
  type Reading,
  readLoaded,
} from "../mvcc/index.ts";
import { buildFilter, findSorting, readLimit, type Sorting } from "./range.ts";
import { type HeldQuery, RangeSteps, readInOrder, readKeys, toShown } from "./range-steps.ts";
import type { ReadBudget } from "./read-budget.ts";
import type { PendingReads, ResponseRoom, StoredPayloads } from "./results.ts";
import { type SortedKey, SortPass } from "./sort-pass.ts";

type RangeRequest = etcdserverpb.RangeRequest;

/** A response keeps this many bytes of key-values in memory, if the memory budget allows it. */
export const keptBytesDefault: number = 4 * 1024 * 1024;
/** A read first yields after this many key-values. A smaller read therefore does not queue behind large reads. */
const smallStepRecords = 256;
const recordWorkBytes = heldStepBytes / heldStepRecords;
/** The heap overhead of each key in a sorted result, which lasts until the response is sent. */
const listedKeyBytes = 32;

/** The key-values of one range. They are either in memory (`payloads`) or left in the store (`stored`). */
interface Selection {
  readonly payloads: readonly Payload[];
  readonly stored: StoredPayloads | undefined;
  readonly more: boolean;
}

interface DeferredRange {
  readonly request: RangeRequest;
  readonly query: HeldQuery;
  fill(selection: Selection): void;
}

export class DeferredReads implements PendingReads {
  readonly held: HeldHistory;
  hasStored = false;
  keptBytes = 0;
  readonly #budget: ReadBudget | undefined;
  readonly #ranges: DeferredRange[] = [];
  #workBytes = 0;
  #stepRecords = smallStepRecords;

  /** @param budget - undefined for a single range, which may have any size */
  constructor(held: HeldHistory, budget: ReadBudget | undefined) {
    this.held = held;
    this.#budget = budget;
  }

  /** The history must be held from the range's revision on. */
  add(range: DeferredRange): void {
    this.#ranges.push(range);
  }

  *run(room: ResponseRoom): Reading<never> {
    for (const range of this.#ranges.splice(0)) {
      const order = findSorting(range.request);
      const selecting = order === undefined ? this.#selectInOrder(range, room) : this.#selectSorted(range, order, room);
      const selection = yield* selecting;
      this.hasStored ||= selection.stored !== undefined;
      range.fill(selection);
    }
  }

  /** Passes the range's key-values to `visit` in its order, in steps, until it returns false. */
  *scan(query: HeldQuery, visit: (payloads: readonly Payload[]) => boolean): Reading<never> {
    const steps = new RangeSteps(this.held, query);
    while (!steps.isDone && visit(yield* this.#step(steps, false)));
  }

  /** Counting needs no pages. At a past revision it examines each key that has changed since. */
  *count(query: HeldQuery, { isPast }: { readonly isPast: boolean }): Reading<never, number> {
    yield* this.#pauseIfDue();
    const count = this.held.count(query);
    this.#workBytes += recordWorkBytes * (isPast ? count : 1);
    return count;
  }

  *#pauseIfDue(): Reading<never> {
    if (this.#workBytes < this.#stepRecords * recordWorkBytes) return;
    this.#workBytes = 0;
    this.#stepRecords = heldStepRecords;
    yield;
  }

  *#step(steps: RangeSteps, sizesOnly: boolean): Reading<never, readonly Payload[]> {
    yield* this.#pauseIfDue();
    const payloads = yield* readLoaded(() => steps.next({ recordsMax: this.#stepRecords, sizesOnly }));
    const isFull = !steps.isDone || payloads.length > smallStepRecords;
    this.#workBytes += isFull ? heldStepBytes : recordWorkBytes * (1 + payloads.length) + sizeOfField(payloads);
    return payloads;
  }

  *#selectInOrder({ request, query }: DeferredRange, room: ResponseRoom): Reading<never, Selection> {
    const { held } = this;
    const isWanted = buildFilter(request);
    const limit = readLimit(request);
    const size = { count: 0, bytes: 0, largestBytes: 0 };
    let kept: Payload[] | undefined = [];
    let more = false;
    for (const steps = new RangeSteps(held, query); !steps.isDone && !more;) {
      const sizesOnly: boolean = kept === undefined && isWanted === undefined && !request.keysOnly;
      const found: readonly Payload[] = yield* this.#step(steps, sizesOnly);
      const wanted = isWanted === undefined ? found : found.filter(isWanted);
      more = size.count + wanted.length > limit;
      const shown = toShown(request, more ? wanted.slice(0, limit - size.count) : wanted);
      const bytes = sizeOfField(shown);
      if (kept !== undefined && this.#tryKeep(bytes, room)) kept.push(...held.retain(shown));
      else if (kept !== undefined) {
        room.memory.shrink(size.bytes);
        this.keptBytes -= size.bytes;
        kept = undefined;
      }
      size.count += shown.length;
      size.bytes += bytes;
      for (const { start, end } of shown) size.largestBytes = Math.max(size.largestBytes, end - start);
      this.#spend({ scanned: found.length, keys: shown.length, bytes });
    }
    if (kept !== undefined) return { payloads: kept, stored: undefined, more };
    const read = () => readInOrder({ held, query, request }, size.count);
    return { payloads: [], stored: { ...size, held, read }, more };
  }

  *#selectSorted(range: DeferredRange, order: Sorting, room: ResponseRoom): Reading<never, Selection> {
    const { held } = this;
    const { request } = range;
    const limit = readLimit(request);
    const size = { count: 0, bytes: 0, largestBytes: 0 };
    const keys: Key[] = [];
    let more = true;
    for (let after: SortedKey | undefined; more && keys.length < limit;) {
      const pass: SortPass = new SortPass({ request, order, memory: room.memory, after, wanted: limit - keys.length });
      yield* this.#feed(pass, range, { isFirst: after === undefined });
      let listedBytes = 0;
      for (const sorted of yield* pass.finish()) {
        size.count = keys.push(sorted.key);
        size.bytes += 1 + sizeDelimited(sorted.bytes);
        size.largestBytes = Math.max(size.largestBytes, sorted.bytes);
        listedBytes += listedKeyBytes + sorted.key.length;
        after = sorted;
        if (size.count % (16 * heldStepRecords) === 0) yield;
      }
      // Release the memory used for sorting. The memory of the key list stays reserved until the RPC ends.
      room.memory.shrink(pass.reservedBytes - listedBytes);
      more = pass.hasMore;
    }
    this.#spend({ scanned: 0, keys: size.count, bytes: size.bytes });
    const read = () => readKeys({ ...range, held }, keys);
    if (!this.#tryKeep(size.bytes, room)) return { payloads: [], stored: { ...size, held, read }, more };
    const payloads: Payload[] = [];
    for (const step of read()) {
      if (step === undefined || isMissing(step)) yield step;
      else if (payloads.push(...held.retain(step)) < size.count) yield;
    }
    return { payloads, stored: undefined, more };
  }

  /**
   * Feeds the range to a sort pass. Only the first pass counts towards a transaction's read limits, because the number
   * of passes depends on the free memory.
   */
  *#feed(pass: SortPass, { request, query }: DeferredRange, { isFirst }: { isFirst: boolean }): Reading<never> {
    const isWanted = buildFilter(request);
    for (const steps = new RangeSteps(this.held, query); !steps.isDone;) {
      const found = yield* this.#step(steps, false);
      if (isFirst) this.#spend({ scanned: found.length, keys: 0, bytes: 0 });
      yield* pass.add(isWanted === undefined ? found : found.filter(isWanted));
    }
  }

  #tryKeep(bytes: number, { memory, keptBytesMax }: ResponseRoom): boolean {
    if (bytes > 0 && (this.keptBytes + bytes > keptBytesMax || !memory.tryGrow(bytes))) return false;
    this.keptBytes += bytes;
    return true;
  }

  #spend({ scanned, keys, bytes }: Readonly<Record<"scanned" | "keys" | "bytes", number>>): void {
    this.#budget?.scan(scanned);
    this.#budget?.respond(keys, bytes);
    if (this.#budget?.isExceeded) throw etcdError("ResponseTooLarge");
  }
}

/** The encoded size of key-values as a repeated field. */
export function sizeOfField(payloads: readonly Payload[]): number {
  let size = 0;
  for (const { start, end } of payloads) size += 1 + sizeDelimited(end - start);
  return size;
}
