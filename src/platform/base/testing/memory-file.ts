// The content of a simulated file, twice: as programs see it, and as it is on the medium. A write changes the first; a
// sync copies the sectors it covers to the second; a crash leaves the second, with a random selection of the other
// sectors. Pages of zeros share one buffer, so a large preallocated file costs little.

const pageBytes = 4096;
const sectorBytes = 512;
const sectorsPerPage = pageBytes / sectorBytes;
const zeroPage = Buffer.alloc(pageBytes);

/** From Node's pool: memory of its own for each page would take a quarter of a simulation's time. */
const newPage = (): Buffer => Buffer.allocUnsafe(pageBytes).fill(0);

class Pages {
  size = 0;
  readonly #pages = new Map<number, Buffer>();

  clone(): Pages {
    const copy = new Pages();
    copy.size = this.size;
    for (const [number, page] of this.#pages) copy.#pages.set(number, page === zeroPage ? page : Buffer.from(page));
    return copy;
  }

  get allocated(): number {
    return this.#pages.size;
  }

  has(number: number): boolean {
    return this.#pages.has(number);
  }

  get numbers(): Iterable<number> {
    return this.#pages.keys();
  }

  page(number: number): Buffer {
    return this.#pages.get(number) ?? zeroPage;
  }

  put(at: number, bytes: Buffer): void {
    for (let done = 0; done < bytes.length;) {
      const number = Math.floor((at + done) / pageBytes);
      const offset = (at + done) % pageBytes;
      const count = Math.min(pageBytes - offset, bytes.length - done);
      const part = bytes.subarray(done, done + count);
      const old = this.#pages.get(number);
      if ((old === undefined || old === zeroPage) && part.equals(zeroPage.subarray(0, count))) {
        this.#pages.set(number, zeroPage);
      } else {
        const page = old === undefined || old === zeroPage ? newPage() : old;
        page.set(part, offset);
        this.#pages.set(number, page);
      }
      done += count;
    }
  }

  /** Frees everything after `size`, and clears the rest of its last page. */
  truncate(size: number): void {
    for (const number of this.#pages.keys()) if (number * pageBytes >= size) this.#pages.delete(number);
    const rest = size % pageBytes;
    if (rest !== 0 && this.has(Math.floor(size / pageBytes))) this.put(size, Buffer.alloc(pageBytes - rest));
    this.size = size;
  }
}

/** Decides for one unsynced change whether it reached the medium before the power cut. */
export type Survival = () => boolean;

export class MemoryFile {
  #seen = new Pages();
  #medium = new Pages();
  /** Numbers of sectors that differ and that a sync has yet to copy. */
  readonly #dirtySectors = new Set<number>();
  #badSectors: readonly number[] = [];

  get size(): number {
    return this.#seen.size;
  }

  /** Bytes on the medium, without the zeros at their end. */
  get syncedBytes(): number {
    for (const number of [...this.#medium.numbers].sort((a, b) => b - a)) {
      const page = this.#medium.page(number);
      const last = page.findLastIndex((byte) => byte !== 0);
      if (last >= 0) return Math.min(this.size, number * page.length + last + 1);
    }
    return 0;
  }

  /** The medium has changed by itself. */
  damage(bytes: Buffer, position: number): void {
    for (const pages of [this.#seen, this.#medium]) pages.put(position, bytes);
  }

  /** Every read of the sector with this byte fails from now on. */
  breakSector(position: number): void {
    this.#badSectors = [...this.#badSectors, Math.floor(position / sectorBytes)];
  }

  hasBadSector(position: number, length: number): boolean {
    const end = Math.min(this.size, position + length);
    return this.#badSectors.some((sector) => sector * sectorBytes < end && (sector + 1) * sectorBytes > position);
  }

  /** The file system has lost the end of the file. */
  loseFrom(size: number): void {
    for (const pages of [this.#seen, this.#medium]) pages.truncate(size);
  }

  get allocatedBytes(): number {
    return this.#seen.allocated * pageBytes;
  }

  /** Bytes that writing this range would allocate. */
  allocationFor(position: number, length: number): number {
    let bytes = 0;
    const last = Math.floor((position + length - 1) / pageBytes);
    for (let number = Math.floor(position / pageBytes); number <= last; number++)
      if (!this.#seen.has(number)) bytes += pageBytes;
    return bytes;
  }

  write(bytes: Buffer, position: number): void {
    this.#seen.put(position, bytes);
    this.#seen.size = Math.max(this.#seen.size, position + bytes.length);
    for (const sector of sectorsOf(position, bytes.length)) this.#dirtySectors.add(sector);
  }

  read(into: Buffer, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.#seen.size - position));
    for (let done = 0; done < count;) {
      const offset = (position + done) % pageBytes;
      const page = this.#seen.page(Math.floor((position + done) / pageBytes));
      done += page.copy(into, done, offset, Math.min(pageBytes, offset + count - done));
    }
    return count;
  }

  truncate(size: number): void {
    for (const pages of [this.#seen, this.#medium]) {
      for (const number of pages.numbers) {
        const end = (number + 1) * pageBytes;
        if (end <= size) continue;
        const from = Math.max(size, number * pageBytes);
        for (const sector of sectorsOf(from, end - from)) this.#dirtySectors.add(sector);
      }
    }
    this.#seen.truncate(size);
  }

  sync(): void {
    for (const sector of this.#dirtySectors) this.#carry(sector);
    this.#dirtySectors.clear();
    this.#medium.truncate(this.#seen.size);
  }

  /** Makes only these bytes durable, and the file as long as necessary. */
  syncRange(position: number, length: number): void {
    for (const sector of sectorsOf(position, length)) if (this.#dirtySectors.delete(sector)) this.#carry(sector);
    this.#medium.size = Math.max(this.#medium.size, position + length);
  }

  /** A failed sync leaves the pages clean but not on the medium: no later sync will write them. */
  loseUnsynced(): void {
    this.#dirtySectors.clear();
  }

  /**
   * The file after a process crash, as a copy: it has all writes, and unsynced ones are still not synced. What a
   * failed sync did not write is lost.
   */
  handedOver(): MemoryFile {
    const left = new MemoryFile();
    left.#badSectors = this.#badSectors;
    left.#medium = this.#medium.clone();
    left.#seen = this.#medium.clone();
    left.#seen.truncate(this.#seen.size);
    for (const sector of this.#dirtySectors) {
      left.#dirtySectors.add(sector);
      const position = sector * sectorBytes;
      if (position < this.#seen.size) left.#seen.put(position, sectorOf(this.#seen, sector));
    }
    return left;
  }

  /** The file after a power cut, as a copy. */
  crashed(survives: Survival): MemoryFile {
    const left = new MemoryFile();
    left.#badSectors = this.#badSectors;
    left.#medium = this.#medium.clone();
    if (this.#seen.size !== this.#medium.size && survives()) left.#medium.truncate(this.#seen.size);
    for (const sector of this.#dirtySectors) {
      if (!survives()) continue;
      const position = sector * sectorBytes;
      if (position >= this.#seen.size) continue;
      left.#medium.put(position, sectorOf(this.#seen, sector));
      const end = Math.min(this.#seen.size, position + sectorBytes);
      left.#medium.size = Math.max(left.#medium.size, end);
    }
    left.#seen = left.#medium.clone();
    return left;
  }

  #carry(sector: number): void {
    this.#medium.put(sector * sectorBytes, sectorOf(this.#seen, sector));
  }
}

function sectorOf(pages: Pages, sector: number): Buffer {
  const offset = (sector % sectorsPerPage) * sectorBytes;
  return pages.page(Math.floor(sector / sectorsPerPage)).subarray(offset, offset + sectorBytes);
}

function* sectorsOf(position: number, length: number): Iterable<number> {
  if (length === 0) return;
  const last = Math.floor((position + length - 1) / sectorBytes);
  for (let sector = Math.floor(position / sectorBytes); sector <= last; sector++) yield sector;
}
