// The Disk port on the machine's file system: node:fs with plain descriptors and callbacks, the cheapest way in Node to
// make one system call.
import { close, constants, fdatasync, fstat, ftruncate, open, promises, read, write } from "node:fs";
import { promisify } from "node:util";
import {
  type Disk,
  type DiskEntry,
  type DiskFile,
  isMissingFile,
  memoryPageBytes,
  type OpenMode,
  pageAlignedBlocks,
} from "../base/index.ts";
import { type CachedRead, loadCachedRead } from "./cached-reads.ts";
import { syncDirectory } from "./names.ts";

const openFile = promisify(open);
const readOnce = promisify(read);
const closeFile = promisify(close);
const syncData = promisify(fdatasync);
const truncateFile = promisify(ftruncate);
const statFile = promisify(fstat);

const fileMode = 0o600;
const directoryMode = 0o700;

/** Writes all of `bytes`, with as many calls as the kernel needs. */
function writeFully(fd: number, bytes: Buffer, position: number): Promise<void> {
  return new Promise((resolve, reject) => {
    let done = 0;
    const next = (): void => {
      write(fd, bytes, done, bytes.length - done, position + done, (error, written) => {
        if (error !== null) return reject(error);
        done += written;
        if (done < bytes.length) next();
        else resolve();
      });
    };
    next();
  });
}

function readFully(fd: number, into: Buffer, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    let done = 0;
    const next = (): void => {
      read(fd, into, done, into.length - done, position + done, (error, count) => {
        if (error !== null) return reject(error);
        done += count;
        if (count === 0 || done === into.length) resolve(done);
        else next();
      });
    };
    next();
  });
}

const directBlockBytes = 320 << 10;
/** Aligned memory is expensive to create, so one block is kept between reads. */
let idleBlock: Buffer | undefined;

/** Like `readFully`, for a descriptor with O_DIRECT, which needs aligned positions, lengths and memory. */
async function readPages(fd: number, into: Buffer, position: number): Promise<number> {
  const block = idleBlock ?? pageAlignedBlocks(1, directBlockBytes)[0]!;
  idleBlock = undefined;
  let done = 0;
  try {
    while (done < into.length) {
      const skipped = (position + done) % memoryPageBytes;
      const pages = Math.ceil((skipped + into.length - done) / memoryPageBytes);
      const length = Math.min(block.length, pages * memoryPageBytes);
      const { bytesRead } = await readOnce(fd, block, 0, length, position + done - skipped);
      if (bytesRead <= skipped) break;
      done += block.copy(into, done, skipped, bytesRead);
    }
    return done;
  } finally {
    idleBlock = block;
  }
}

function isUnsupported(error: unknown): boolean {
  return error instanceof Error && "code" in error && error.code === "EINVAL";
}

/**
 * An open file with up to three descriptors. Besides the ordinary one, durable writes use a descriptor with O_DSYNC,
 * which needs one trip through Node's thread pool instead of two for write and fdatasync. Bulk and uncached files also
 * have a descriptor with O_DIRECT.
 */
class HostFile implements DiskFile {
  readonly #path: string;
  readonly #fd: number;
  readonly #readCached: CachedRead | undefined;
  #durableFd: Promise<number> | undefined;
  #directFd: number | undefined;

  constructor(path: string, fd: number, readCached: CachedRead | undefined) {
    this.#readCached = readCached;
    this.#path = path;
    this.#fd = fd;
  }

  /**
   * Enables direct I/O for whole pages, if the file system supports it. Copying them into the page cache costs three
   * times the CPU time, and more on virtual machines, whose memory may have to come from the host.
   */
  async bypassCache(): Promise<void> {
    if (process.platform !== "linux") return;
    this.#directFd = await openFile(this.#alias(), constants.O_RDWR | constants.O_DIRECT).catch(() => undefined);
  }

  async write(bytes: Buffer, position: number): Promise<void> {
    const written = await this.#writePages(bytes, position);
    if (written < bytes.length) {
      await writeFully(this.#fd, bytes.subarray(written), position + written);
    }
  }

  /**
   * Writes the whole pages of `bytes` with direct I/O, and returns the number of bytes written. That is 0 if direct I/O
   * is unavailable, or if the position or the buffer is not aligned.
   */
  async #writePages(bytes: Buffer, position: number): Promise<number> {
    const length = bytes.length - (bytes.length % memoryPageBytes);
    const isWhole = position % memoryPageBytes === 0 && length > 0;
    if (this.#directFd === undefined || !isWhole) return 0;
    try {
      await writeFully(this.#directFd, bytes.subarray(0, length), position);
      return length;
    } catch (error) {
      if (!isUnsupported(error)) throw error;
      return 0;
    }
  }

  /** Returns a path for reopening the file. The path in /proc stays valid even if the file is renamed or replaced. */
  #alias(): string {
    return process.platform === "linux" ? `/proc/self/fd/${this.#fd}` : this.#path;
  }

  async writeDurable(bytes: Buffer, position: number): Promise<void> {
    this.#durableFd ??= openFile(this.#alias(), constants.O_WRONLY | constants.O_DSYNC).catch((error: unknown) => {
      // The cause may pass, such as a lack of descriptors, so the next write tries again.
      this.#durableFd = undefined;
      throw error;
    });
    await writeFully(await this.#durableFd, bytes, position);
  }

  read(into: Buffer, position: number): Promise<number> {
    if (this.#directFd !== undefined) {
      return readPages(this.#directFd, into, position).catch((error: unknown) => {
        if (!isUnsupported(error)) throw error;
        return readFully(this.#fd, into, position);
      });
    }
    if (this.#readCached?.(this.#fd, into, position)) return Promise.resolve(into.length);
    return readFully(this.#fd, into, position);
  }

  sync(): Promise<void> {
    return syncData(this.#fd);
  }

  truncate(length: number): Promise<void> {
    return truncateFile(this.#fd, length);
  }

  async size(): Promise<number> {
    return (await statFile(this.#fd)).size;
  }

  async close(): Promise<void> {
    if (this.#durableFd !== undefined) await closeFile(await this.#durableFd);
    if (this.#directFd !== undefined) await closeFile(this.#directFd);
    await closeFile(this.#fd);
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await promises.stat(path);
    return true;
  } catch (error) {
    if (isMissingFile(error)) return false;
    throw error;
  }
}

async function remove(path: string): Promise<void> {
  const entry = await promises.lstat(path);
  await (entry.isDirectory() ? promises.rmdir(path) : promises.unlink(path));
}

async function readDirectory(path: string): Promise<DiskEntry[]> {
  const entries = await promises.readdir(path, { withFileTypes: true });
  return entries.map((entry) => ({ name: entry.name, isDirectory: entry.isDirectory() }));
}

interface HostDiskOptions {
  /** If true, small reads that hit the page cache bypass the thread pool. The default is false. */
  readonly hasCachedReads?: boolean;
}

/** The file system of this machine. Files are created with mode 0600, directories with 0700. */
export function hostDisk({ hasCachedReads = false }: HostDiskOptions = {}): Disk {
  const readCached = hasCachedReads ? loadCachedRead() : undefined;
  return {
    async open(path, mode: OpenMode) {
      const create = mode === "existing" || mode === "uncached" ? 0 : constants.O_CREAT | constants.O_EXCL;
      const file = new HostFile(path, await openFile(path, constants.O_RDWR | create, fileMode), readCached);
      if (mode === "bulk" || mode === "uncached") await file.bypassCache();
      return file;
    },
    readFile: (path) => promises.readFile(path),
    readDirectory,
    exists,
    async sizeOf(path) {
      return (await promises.stat(path)).size;
    },
    async freeBytes(path) {
      const { bavail, bsize } = await promises.statfs(path);
      return bavail * bsize;
    },
    async makeDirectory(path) {
      await promises.mkdir(path, { recursive: true, mode: directoryMode });
    },
    rename: (from, to) => promises.rename(from, to),
    remove,
    syncDirectory,
  };
}
