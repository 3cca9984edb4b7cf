// A disk in memory that crashes on request, fails on request, fills up and can be slow: the Disk port for tests and
// simulations. Paths are absolute, with forward slashes.
import { constants } from "node:os";
import { dirname } from "node:path/posix";
import { assert } from "../assert.ts";
import type { Disk, DiskEntry, DiskFile, OpenMode, Random } from "../ports.ts";
import { MemoryFile } from "./memory-file.ts";
import { MemoryNamespace, type Node, type PowerCut } from "./memory-namespace.ts";

type DiskOperationKind =
  | "open"
  | "write"
  | "writeDurable"
  | "read"
  | "sync"
  | "truncate"
  | "close"
  | "readFile"
  | "readDirectory"
  | "makeDirectory"
  | "rename"
  | "link"
  | "remove"
  | "syncDirectory";

export interface DiskOperation {
  readonly kind: DiskOperationKind;
  readonly path: string;
  /** 0 for the first operation of the disk. */
  readonly number: number;
}

/**
 * The outcome of an operation: undefined lets it succeed, an errno such as "EIO" fails it (a write may leave half of
 * its bytes, a sync loses the data it should have written), "power-cut" stops the disk in the middle of it: this and
 * every later operation fail with code EPOWER, and `crashed` returns the disk after the restart.
 */
export type InjectedDiskFault = "power-cut" | string | undefined;

export interface MemoryDiskOptions {
  /** A write that fills the disk ends at a multiple of this. Linux writes whole blocks. @default 1 */
  readonly blockBytes?: number;
  /** Total size of all files, in pages of 4 KiB; beyond it writes fail with ENOSPC. @default unlimited */
  readonly capacityBytes?: number;
  /** `truncate` extends no file beyond this, which saves the time of reading its zeros. @default unlimited */
  readonly preallocatedBytesMax?: number;
  /** Called before every operation; a promise makes it slow. */
  readonly onOperation?: (operation: DiskOperation) => InjectedDiskFault | Promise<InjectedDiskFault>;
}

export type CrashOptions =
  /** A power cut that loses everything not synced. */
  | { readonly unsynced: "lost" }
  /**
   * A crash of the process, not of the machine. Everything is kept, but a later power cut may lose what was not synced.
   */
  | { readonly unsynced: "kept" }
  /**
   * A power cut that loses some of what was not synced: single sectors of a file, in some files more than in others;
   * and all changes of names after some point, as journaling file systems do, or with `names: "any"` single ones.
   */
  | { readonly unsynced: "torn"; readonly random: Random; readonly names?: "any" };

/** How many of a thousand unsynced sectors of a file survive: often almost all, or few. */
const survivingPerMille = [0, 50, 500, 900, 990, 1_000];

function powerCut(crash: Exclude<CrashOptions, { readonly unsynced: "kept" }>): PowerCut {
  if (crash.unsynced === "lost") {
    const never = (): boolean => false;
    return { survives: never, keepsOrder: true, contentSurvives: () => never };
  }
  const { random, names } = crash;
  const survivesIn = (perMille: number) => () => random.below(1_000) < perMille;
  return {
    survives: survivesIn(500),
    keepsOrder: names !== "any",
    contentSurvives: () => survivesIn(survivingPerMille[random.below(survivingPerMille.length)]!),
  };
}

function systemError(code: string, path: string): NodeJS.ErrnoException {
  const errno = -((constants.errno as Record<string, number>)[code] ?? 0);
  return Object.assign(new Error(`${code}: simulated, '${path}'`), { code, errno, path });
}

export class MemoryDisk implements Disk {
  #options: MemoryDiskOptions;
  #names = new MemoryNamespace();
  #operations = 0;
  #powerCut = false;
  #openFiles = 0;

  constructor(options: MemoryDiskOptions = {}) {
    this.#options = options;
  }

  /** Number of operations so far. */
  get operations(): number {
    return this.#operations;
  }

  /** Files opened and not closed: a test can assert that none leaked. */
  get openFiles(): number {
    return this.#openFiles;
  }

  get usedBytes(): number {
    return this.#names.files.reduce((sum, file) => sum + file.allocatedBytes, 0);
  }

  async freeBytes(): Promise<number> {
    const { capacityBytes = Number.POSITIVE_INFINITY } = this.#options;
    return Math.max(0, capacityBytes - this.usedBytes);
  }

  /** Changes the capacity or the outcome of operations from now on. */
  configure(options: MemoryDiskOptions): void {
    this.#options = options;
  }

  /** The disk as it would be after a crash now and a restart. This one does not change. */
  crashed(crash: CrashOptions, options: MemoryDiskOptions = {}): MemoryDisk {
    const left = new MemoryDisk(options);
    left.#names = crash.unsynced === "kept" ? this.#names.handedOver() : this.#names.crashed(powerCut(crash));
    return left;
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    await this.#begin("open", path);
    const known = this.#names.get(path);
    if (known === "directory") throw systemError("EISDIR", path);
    if (mode === "existing" || mode === "uncached") {
      if (known === undefined) throw systemError("ENOENT", path);
      return this.#handle(path, known);
    }
    if (known !== undefined) throw systemError("EEXIST", path);
    this.#directory(dirname(path));
    const file = new MemoryFile();
    this.#names.add(path, file);
    return this.#handle(path, file);
  }

  async readFile(path: string): Promise<Buffer> {
    await this.#begin("readFile", path);
    const file = this.#node(path);
    if (file === "directory") throw systemError("EISDIR", path);
    if (file.hasBadSector(0, file.size)) throw systemError("EIO", path);
    const bytes = Buffer.alloc(file.size);
    file.read(bytes, 0);
    return bytes;
  }

  /** All files below a directory, without an operation that could fail or take time. */
  *walk(dir: string): Generator<readonly [path: string, file: MemoryFile]> {
    const node = this.#names.get(dir);
    if (node === "directory") for (const name of this.#names.names(dir)) yield* this.walk(`${dir}/${name}`);
    else if (node !== undefined) yield [dir, node];
  }

  async readDirectory(path: string): Promise<DiskEntry[]> {
    await this.#begin("readDirectory", path);
    this.#directory(path);
    return this.#names.names(path).map((name) => {
      const node = this.#names.get(path === "/" ? `/${name}` : `${path}/${name}`);
      return { name, isDirectory: node === "directory" };
    });
  }

  async exists(path: string): Promise<boolean> {
    return this.#names.get(path) !== undefined;
  }

  async sizeOf(path: string): Promise<number> {
    const file = await this.open(path, "existing");
    try {
      return await file.size();
    } finally {
      await file.close();
    }
  }

  async makeDirectory(path: string): Promise<void> {
    await this.#begin("makeDirectory", path);
    const missing: string[] = [];
    let at = path;
    for (; this.#names.get(at) === undefined; at = dirname(at)) missing.unshift(at);
    this.#directory(at);
    for (const dir of missing) this.#names.add(dir, "directory");
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#begin("rename", from);
    this.#node(from);
    this.#directory(dirname(to));
    this.#names.rename(from, to);
  }

  /**
   * Gives a file a second name, which the Disk port does not offer: LevelDB's tables are sent to other members like
   * this.
   */
  async link(from: string, to: string): Promise<void> {
    await this.#begin("link", from);
    const file = this.#node(from);
    if (file === "directory") throw systemError("EPERM", from);
    if (this.#names.get(to) !== undefined) throw systemError("EEXIST", to);
    this.#directory(dirname(to));
    this.#names.add(to, file);
  }

  async remove(path: string): Promise<void> {
    await this.#begin("remove", path);
    if (this.#node(path) === "directory" && this.#names.names(path).length > 0) throw systemError("ENOTEMPTY", path);
    this.#names.remove(path);
  }

  async syncDirectory(path: string): Promise<void> {
    await this.#begin("syncDirectory", path);
    this.#directory(path);
    this.#names.syncDirectory(path);
  }

  #node(path: string): Node {
    const node = this.#names.get(path);
    if (node === undefined) throw systemError("ENOENT", path);
    return node;
  }

  #directory(path: string): void {
    if (this.#node(path) !== "directory") throw systemError("ENOTDIR", path);
  }

  /** Lets the operation succeed, or throws its error. `onFault` applies the side effects of a failing operation. */
  async #begin(kind: DiskOperationKind, path: string, onFault?: (fault: InjectedDiskFault) => void): Promise<void> {
    if (this.#powerCut) throw systemError("EPOWER", path);
    const number = this.#operations++;
    const fault = await this.#options.onOperation?.({ kind, path, number });
    // Several operations may be in progress when the power fails, and each may be partly done.
    if (fault === "power-cut") this.#powerCut = true;
    else if (this.#powerCut) throw systemError("EPOWER", path);
    if (fault === undefined) return;
    onFault?.(fault);
    throw systemError(fault === "power-cut" ? "EPOWER" : fault, path);
  }

  #write(file: MemoryFile, path: string, at: { bytes: Buffer; position: number }): void {
    const { bytes, position } = at;
    const { capacityBytes = Number.POSITIVE_INFINITY } = this.#options;
    if (this.usedBytes + file.allocationFor(position, bytes.length) <= capacityBytes) {
      file.write(bytes, position);
      return;
    }
    for (let length = Math.floor(bytes.length / 2); length > 0; length >>= 1) {
      if (this.usedBytes + file.allocationFor(position, length) > capacityBytes) continue;
      const written = length - ((position + length) % (this.#options.blockBytes ?? 1));
      if (written > 0) file.write(bytes.subarray(0, written), position);
      break;
    }
    throw systemError("ENOSPC", path);
  }

  #handle(path: string, file: MemoryFile): DiskFile {
    this.#openFiles++;
    let isOpen = true;
    const begin = (kind: DiskOperationKind, onFault?: (fault: InjectedDiskFault) => void): Promise<void> => {
      assert(isOpen, "a closed file is not used");
      return this.#begin(kind, path, onFault);
    };
    const partialWrite = (bytes: Buffer, position: number) => (fault: InjectedDiskFault) => {
      const length = fault === "power-cut" ? bytes.length : Math.floor(bytes.length / 2);
      if (length > 0) file.write(bytes.subarray(0, length), position);
    };
    return {
      write: async (bytes, position) => {
        await begin("write", partialWrite(bytes, position));
        this.#write(file, path, { bytes, position });
      },
      writeDurable: async (bytes, position) => {
        await begin("writeDurable", partialWrite(bytes, position));
        this.#write(file, path, { bytes, position });
        file.syncRange(position, bytes.length);
      },
      read: async (into, position) => {
        await begin("read");
        if (file.hasBadSector(position, into.length)) throw systemError("EIO", path);
        return file.read(into, position);
      },
      sync: async () => {
        await begin("sync", (fault) => {
          if (fault !== "power-cut") file.loseUnsynced();
        });
        file.sync();
      },
      truncate: async (length) => {
        await begin("truncate");
        file.truncate(Math.min(length, Math.max(file.size, this.#options.preallocatedBytesMax ?? length)));
      },
      size: async () => file.size,
      close: async () => {
        await begin("close");
        isOpen = false;
        this.#openFiles--;
      },
    };
  }
}
