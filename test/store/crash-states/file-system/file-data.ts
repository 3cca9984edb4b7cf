// The content of one file: the bytes that are certainly on disk, and the later writes, any of which may survive a power
// cut. Times are positions in the order of all operations.
/** The kernel writes back whole pages, */
export const pageBytes = 4096;
/** and a disk whole sectors. */
export const sectorBytes = 512;
const sectorsPerPage = pageBytes / sectorBytes;

/** Part of a write, inside one page. */
interface PageWrite {
  readonly time: number;
  /** Byte offset in the page. */
  readonly from: number;
  readonly to: number;
  /** Undefined: zeros. */
  readonly bytes: Buffer | undefined;
  /** Zeros after a truncation: they apply if the new length does, whichever writes to the page are on disk. */
  readonly cutsOff: boolean;
}

interface Page {
  /** Undefined: zeros. */
  onDisk: Buffer | undefined;
  /** Whether it has blocks on disk. Allocating them is a change for the journal. */
  hasPlace: boolean;
  /** Oldest first. */
  later: PageWrite[];
}

interface Length {
  readonly time: number;
  readonly length: number;
  /** Set explicitly (ftruncate, fallocate) rather than by a write after the end. */
  readonly isSet: boolean;
}

/** Decides which later changes of one file are on disk after the cut. */
export interface FileOutcome {
  /** Whether the length that was set at this time applies. */
  hasLength(time: number): boolean;
  /**
   * How many of these writes to one page are on disk: always the oldest, as each is applied to the result of the
   * previous one.
   */
  writesKept(times: readonly number[]): number;
  /** Which sectors of the next write are on disk, as a bit mask. */
  tornSectors(): number;
  /** The length of the file if its last extension was interrupted. */
  lengthBetween(shorter: number, longer: number): number;
}

export interface FileImage {
  readonly length: number;
  /** By page number; missing pages are zeros. */
  readonly pages: ReadonlyMap<number, Buffer>;
}

export class FileData {
  readonly #pages = new Map<number, Page>();
  /** Pages with later writes. */
  readonly #changed = new Map<number, Page>();
  #lengthOnDisk = 0;
  #later: Length[] = [];

  get length(): number {
    return this.#later.at(-1)?.length ?? this.#lengthOnDisk;
  }

  write(time: number, { offset, length, bytes }: FileWrite): void {
    for (const number of pagesOf({ offset, length })) {
      const start = number * pageBytes;
      const from = Math.max(offset - start, 0);
      const to = Math.min(offset + length - start, pageBytes);
      const part = bytes?.subarray(start + from - offset, start + to - offset);
      this.#change(number, { time, from, to, bytes: part, cutsOff: false });
    }
    const end = offset + length;
    if (end > this.length) this.#later.push({ time, length: end, isSet: false });
  }

  setLength(time: number, length: number): void {
    if (length < this.length) {
      for (const number of this.#pages.keys()) {
        const from = Math.max(length - number * pageBytes, 0);
        if (from >= pageBytes) continue;
        this.#change(number, { time, from, to: pageBytes, bytes: undefined, cutsOff: true });
      }
    }
    this.#later.push({ time, length, isSet: true });
  }

  /** Undoes the operation of this time, which must be the last one. */
  undo(time: number): void {
    for (const page of this.#changed.values()) {
      if (page.later.at(-1)?.time === time) page.later.pop();
    }
    if (this.#later.at(-1)?.time === time) this.#later.pop();
  }

  /** Whether anything may be missing on disk. */
  get isChanged(): boolean {
    return this.#changed.size > 0 || this.#later.length > 0;
  }

  /**
   * Everything before `time` is now on disk, or only the pages of a range. Returns the time of the change that the
   * journal has to record for this file, if any: overwriting allocated blocks is none.
   */
  sync(time: number, range?: Omit<FileWrite, "bytes">): number | undefined {
    const numbers = range === undefined ? [...this.#changed.keys()] : pagesOf(range);
    let newsAt = this.#syncLength(time);
    for (const number of numbers) {
      const page = this.#changed.get(number);
      if (page === undefined) continue;
      // Blocks are allocated when the kernel writes, which is now.
      if (syncPage(page, time)) newsAt = time;
      if (page.later.length === 0) this.#changed.delete(number);
    }
    return newsAt;
  }

  afterCut(outcome: FileOutcome): FileImage {
    const length = this.#lengthAfterCut(outcome);
    const pages = new Map<number, Buffer>();
    for (const [number, page] of this.#pages) {
      if (number * pageBytes >= length) continue;
      const bytes = pageAfterCut(page, outcome);
      if (bytes !== undefined) pages.set(number, bytes);
    }
    return { length, pages };
  }

  #lengthAfterCut(outcome: FileOutcome): number {
    let length = this.#lengthOnDisk;
    let rest = this.#later;
    const set = rest.findLastIndex((later) => later.isSet && outcome.hasLength(later.time));
    if (set !== -1) {
      length = rest[set]!.length;
      rest = rest.slice(set + 1);
    }
    // If a set length does not apply, later writes after the end are hidden.
    const hidden = rest.findIndex((later) => later.isSet);
    const grown = hidden === -1 ? rest : rest.slice(0, hidden);
    const kept = outcome.writesKept(grown.map(({ time }) => time));
    if (kept > 0) length = grown[kept - 1]!.length;
    return kept < grown.length ? outcome.lengthBetween(length, grown[kept]!.length) : length;
  }

  #change(number: number, write: PageWrite): void {
    const page = this.#pages.get(number) ?? { onDisk: undefined, hasPlace: false, later: [] };
    page.later.push(write);
    this.#pages.set(number, page);
    this.#changed.set(number, page);
  }

  #syncLength(time: number): number | undefined {
    const synced = this.#later.findLast((later) => later.time < time);
    if (synced === undefined) return undefined;
    this.#lengthOnDisk = synced.length;
    this.#later = this.#later.filter((later) => later.time >= time);
    return synced.isSet ? synced.time : time;
  }
}

export interface FileWrite {
  readonly offset: number;
  readonly length: number;
  /** Undefined: zeros. */
  readonly bytes: Buffer | undefined;
}

function* pagesOf({ offset, length }: Omit<FileWrite, "bytes">): Generator<number> {
  const end = Math.ceil((offset + length) / pageBytes);
  for (let number = Math.floor(offset / pageBytes); number < end; number++) yield number;
}

/** Returns whether blocks had to be allocated for it. */
function syncPage(page: Page, time: number): boolean {
  const first = page.later.findIndex((write) => write.time >= time);
  const synced = page.later.splice(0, first === -1 ? page.later.length : first);
  if (synced.length === 0) return false;
  page.onDisk = withWrites(page.onDisk, synced);
  const isNew = !page.hasPlace;
  page.hasPlace = true;
  return isNew;
}

/** The bytes after these writes; undefined for zeros. */
function withWrites(before: Buffer | undefined, writes: readonly PageWrite[]): Buffer | undefined {
  const last = writes.at(-1);
  if (last !== undefined && last.from === 0 && last.to === pageBytes) return last.bytes;
  if (before === undefined && writes.every(({ bytes }) => bytes === undefined)) return undefined;
  const after = Buffer.alloc(pageBytes);
  before?.copy(after);
  for (const write of writes) put(write, after);
  return after;
}

function put({ from, to, bytes }: Omit<PageWrite, "time" | "cutsOff">, into: Buffer): void {
  if (bytes === undefined) into.fill(0, from, to);
  else bytes.copy(into, from);
}

function pageAfterCut(page: Page, outcome: FileOutcome): Buffer | undefined {
  if (page.later.length === 0) return page.onDisk;
  const times = page.later.filter(({ cutsOff }) => !cutsOff).map(({ time }) => time);
  const kept = outcome.writesKept(times);
  let place = 0;
  const there = page.later.flatMap((write) => {
    if (write.cutsOff) return outcome.hasLength(write.time) ? [write] : [];
    const after = place++ - kept;
    if (after < 0) return [write];
    return after === 0 ? sectorsOf(write, outcome.tornSectors()) : [];
  });
  return withWrites(page.onDisk, there);
}

/** The parts of a write in these sectors. */
function sectorsOf(write: PageWrite, sectors: number): PageWrite[] {
  const parts: PageWrite[] = [];
  for (let sector = 0; sector < sectorsPerPage; sector++) {
    const from = Math.max(write.from, sector * sectorBytes);
    const to = Math.min(write.to, (sector + 1) * sectorBytes);
    if ((sectors & (1 << sector)) === 0 || from >= to) continue;
    const bytes = write.bytes?.subarray(from - write.from, to - write.from);
    parts.push({ ...write, from, to, bytes });
  }
  return parts;
}
