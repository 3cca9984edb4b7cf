// These reads serve a client that consumes the results at its own pace. Each step ends before the first page that is
// not in memory, and requests pages only if it has no results yet. A reader therefore pins only the pages of one load
// at a time.
import { type Revision, recordEnd, recordMain, recordSub } from "../backend/index.ts";
import { changeAt, pagesFrom } from "./changes.ts";
import type { EntryId, EntryTable } from "./entry-table.ts";
import { CompactedError } from "./errors.ts";
import { entryOf } from "./key-index.ts";
import { olderAt, olderIsTombstone, olderRevision } from "./older-revision-lists.ts";
import { findRecord, type PageLease, type PageRef } from "./page.ts";
import { PayloadCollector, readRange, retainable, type View } from "./range.ts";
import type { OpenReader } from "./readers.ts";
import type {
  Change,
  ChangesStep,
  FoundRange,
  HeldHistory,
  Key,
  KeyBounds,
  Missing,
  Moment,
  Payload,
  RangeQuery,
  RangeStep,
  SubRange,
} from "./store-contract.ts";
import { heldStepBytes, heldStepRecords } from "./store-contract.ts";

/** A step may examine more index entries than it returns records, because skipping a deleted key is cheap. */
const stepEntriesMax = 4 * heldStepRecords;
const noBytes = Buffer.alloc(0);

export class StoreHeldHistory implements HeldHistory {
  readonly #view: View;
  readonly #reader: OpenReader;

  constructor(view: View, reader: OpenReader) {
    this.#view = view;
    this.#reader = reader;
  }

  get largestPageBytes(): number {
    return this.#view.history.cache.largestPageBytes;
  }

  include(revision: number): void {
    this.#reader.revision = Math.min(this.#reader.revision, revision);
  }

  count(query: RangeQuery): number {
    const { index, history, currentRevision } = this.#use();
    const view = { index, history, currentRevision, compactRevision: -1 };
    return (readRange(view, { ...query, countOnly: true }) as FoundRange).count;
  }

  range(
    range: Parameters<HeldHistory["range"]>[0],
    { recordsMax, sizesOnly }: Parameters<HeldHistory["range"]>[1],
  ): RangeStep | Missing {
    const { index } = this.#use();
    const into = new PayloadCollector();
    const wanted = Math.min(recordsMax, heldStepRecords);
    const keys = index.walk(range, range.sub === undefined ? range.revision : range.revision - 1);
    let found = 0;
    for (let examined = 0; !keys.isAtEnd; keys.step()) {
      if (found >= wanted || examined++ >= stepEntriesMax) break;
      if (into.bytes >= heldStepBytes && !sizesOnly) break;
      const id = entryOf(keys.number);
      const at = findVisible(index.table, id, range);
      if (at === undefined) continue;
      const hadAll = into.missing.size === 0;
      const isAdded =
        range.ignoresValues && index.table.isAt(id, at.main, at.sub) && into.tryAddFromIndex(index.table, keys);
      if (!isAdded) this.#gather(id, at, { into, sizesOnly });
      if (hadAll && into.missing.size > 0 && found > 0) return { payloads: into.payloads, nextKey: keys.key };
      found++;
    }
    if (into.missing.size > 0) return { kind: "missing", pages: [...into.missing] };
    return { payloads: into.payloads, nextKey: keys.isAtEnd ? undefined : keys.key };
  }

  keys(keys: readonly Key[], moment: Moment): readonly (Payload | undefined)[] | Missing {
    const { index } = this.#use();
    const into = new PayloadCollector();
    const found: (Payload | undefined)[] = [];
    for (const key of keys) {
      if (into.bytes >= heldStepBytes) break;
      const id = index.find(key);
      const at = id === undefined ? undefined : findVisible(index.table, id, moment);
      if (at !== undefined) this.#gather(id!, at, { into, sizesOnly: false });
      if (into.missing.size === 0) found.push(at && into.payloads.at(-1));
      else if (found.length > 0) break;
    }
    return found.length === 0 && into.missing.size > 0 ? { kind: "missing", pages: [...into.missing] } : found;
  }

  #gather(id: EntryId, at: Revision, { into, sizesOnly }: { into: PayloadCollector; sizesOnly: boolean }): void {
    const { index, history } = this.#view;
    const { table } = index;
    const newest = table.isAt(id, at.main, at.sub) ? history.cache.get(table.page(id)) : undefined;
    if (newest !== undefined) {
      into.add(newest, table.offset(id));
      return;
    }
    const ref = history.findPage(at.main, at.sub)!;
    const page = history.cache.get(ref);
    if (page !== undefined) into.add(page, findRecord(page, at));
    else if (sizesOnly) into.payloads.push({ bytes: noBytes, start: 0, end: history.payloadBytes(ref, at) });
    else into.addMissing(history, ref);
  }

  changes(main: number, subs: SubRange): ChangesStep | Missing {
    const { history, compactRevision } = this.#use();
    const changes: Change[] = [];
    const from = { main, sub: subs.first };
    let readBytes = 0;
    let nextSub = subs.first;
    const first = history.findPage(main, subs.first);
    for (let ref = first; ref !== undefined; ref = history.pageAfter(ref)) {
      const page = history.cache.get(ref);
      if (page === undefined) {
        if (nextSub > subs.first) return { changes, nextSub };
        // The pages before this one are needed again. Otherwise a small cache would evict them in turns, for ever.
        return { kind: "missing", pages: pagesFrom(history, first!, { readAheadFrom: ref, bytes: heldStepBytes }) };
      }
      const { bytes } = page;
      for (let offset = findRecord(page, from); offset < page.byteLength; offset = recordEnd(bytes, offset)) {
        const sub = recordSub(bytes, offset);
        if (recordMain(bytes, offset) !== main || sub > subs.last) return { changes, nextSub: undefined };
        if (readBytes >= heldStepBytes || changes.length === heldStepRecords) return { changes, nextSub: sub };
        readBytes += recordEnd(bytes, offset) - offset;
        nextSub = sub + 1;
        if (main !== compactRevision || !history.isRemoved(main, sub)) changes.push(changeAt(bytes, offset));
      }
    }
    return { changes, nextSub: undefined };
  }

  findChanges(main: number, range: KeyBounds): SubRange | undefined {
    const { index } = this.#use();
    const { table } = index;
    const subs: number[] = [];
    const keys = index.walk(range, main - 1);
    for (let examined = 0; !keys.isAtEnd; keys.step()) {
      if (examined++ === heldStepRecords) return { first: 0, last: Number.POSITIVE_INFINITY };
      const id = entryOf(keys.number);
      if (table.mod(id) < main) continue;
      if (table.mod(id) === main) subs.push(table.sub(id));
      const older = table.older(id) ?? [];
      for (let place = olderAt(older, main); place >= 0 && older.at(place) === main; place -= 2) {
        subs.push(olderRevision(older, place).sub);
      }
    }
    return subs.length === 0 ? undefined : { first: Math.min(...subs), last: Math.max(...subs) };
  }

  retain(payloads: readonly Payload[]): readonly Payload[] {
    return retainable(payloads, this.#view.history.cache);
  }

  load(pages: readonly PageRef[]): Promise<PageLease> {
    return this.#view.history.cache.load(pages);
  }

  release(): void {
    this.#reader.close();
  }

  #use(): View {
    const reader = this.#reader;
    if (!reader.isOpen) throw new CompactedError(reader.revision, this.#view.compactRevision);
    reader.wasUsed = true;
    return this.#view;
  }
}

/** The record with the key's value at that moment; undefined if the key is not alive then. */
function findVisible(table: EntryTable, id: EntryId, { revision, sub }: Moment): Revision | undefined {
  const main = table.mod(id);
  const subEnd = sub ?? Number.POSITIVE_INFINITY;
  if (main < revision || (main === revision && table.sub(id) < subEnd)) {
    return table.version(id) > 0 ? { main, sub: table.sub(id) } : undefined;
  }
  const older = table.older(id);
  if (older === undefined) return undefined;
  for (let place = olderAt(older, revision); place >= 0; place -= 2) {
    const at = olderRevision(older, place);
    if (at.main < revision || at.sub < subEnd) return olderIsTombstone(older, place) ? undefined : at;
  }
  return undefined;
}
