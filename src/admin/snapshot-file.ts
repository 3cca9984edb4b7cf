// A snapshot file is a member's database followed by its 32-byte SHA-256 (etcd: client/v3/snapshot).
// It gets its name only when it is complete, checked and durable.

import { createHash } from "node:crypto";
import { type FileHandle, open, rename, rm, stat } from "node:fs/promises";
import { errorMessage } from "../platform/base/index.ts";
import { type Account, actAs, findOwnerOfName, hostDisk, makeNamesDurable } from "../platform/host/index.ts";

const sumBytes = 32;
/** The size of the database is a multiple of this, the smallest sector of a disk. */
const sectorBytes = 512;
/** Only the owner may read the file, because a snapshot contains all secrets of the cluster. */
const fileMode = 0o600;
const batchBytes = 1 << 20;
/** The file is synced during the transfer, so that the last sync has little left to write. */
const unsyncedBytesMax = 16 << 20;

interface SaveOptions {
  onOpened(partPath: string): void;
  /** The account that root writes the file as. */
  readonly owner?: Account | undefined;
}

/**
 * Writes the chunks and returns their total size. They must not change afterwards. If it fails, the file of that name
 * is unchanged or absent.
 * @throws {Error}
 */
export async function saveSnapshotFile(
  path: string,
  chunks: AsyncIterable<Buffer>,
  { onOpened, owner }: SaveOptions,
): Promise<number> {
  const partPath = `${path}.part`;
  // Root switches accounts only for file operations, because the connection may need a key that only root can read.
  const account = owner ?? (await findOwnerOfName(path));
  const file = await actAs(account, () => openPart(partPath));
  try {
    // The snapshot stays root's, as with upstream's etcdctl, where the file system allows that.
    if (account !== undefined && owner === undefined) await file.chown(0, 0).catch(() => undefined);
    onOpened(partPath);
    const bytes = await writeChecked(file, chunks);
    await file.sync();
    if (!(await isOwn(file, partPath))) throw new Error(`another process is also saving to ${partPath}`);
    await actAs(account, () => rename(partPath, path)).catch((error: unknown) => {
      const text = `could not rename ${partPath} to ${path} (${describeErrno(error)})`;
      throw new Error(text, { cause: error });
    });
    await makeNamesDurable(hostDisk(), path);
    return bytes;
  } finally {
    if (await isOwn(file, partPath)) await actAs(account, () => rm(partPath, { force: true }));
    await file.close();
  }
}

/** Opens a new file in place of an existing one: two processes that write to one file would mix their data. */
async function openPart(partPath: string): Promise<FileHandle> {
  try {
    await rm(partPath, { force: true });
    return await open(partPath, "wx", fileMode);
  } catch (error) {
    const text = `could not open ${partPath} (open ${partPath}: ${describeErrno(error)})`;
    throw new Error(text, { cause: error });
  }
}

/** Whether the name still refers to the open file. */
async function isOwn(file: FileHandle, path: string): Promise<boolean> {
  const [own, named] = [await file.stat(), await stat(path).catch(() => undefined)];
  return named !== undefined && named.ino === own.ino && named.dev === own.dev;
}

/** @throws {Error} if the checksum at the end is missing or wrong */
async function writeChecked(file: FileHandle, chunks: AsyncIterable<Buffer>): Promise<number> {
  const hash = createHash("sha256");
  let bytes = 0;
  const writer = new BatchedWriter(file);
  /** The last bytes received, which may be the checksum. */
  let tail: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length;
      const isLong = chunk.length >= sumBytes;
      if (isLong) hash.update(tail);
      const known = isLong ? chunk : Buffer.concat([tail, chunk]);
      const end = Math.max(0, known.length - sumBytes);
      hash.update(known.subarray(0, end));
      tail = known.subarray(end);
      if (writer.add(chunk)) await writer.flush();
    }
    await writer.flush();
  } finally {
    await writer.settle();
  }
  if (bytes % sectorBytes !== sumBytes) {
    throw new Error(`sha256 checksum not found [bytes: ${bytes}]`);
  }
  const sum = hash.digest();
  if (!sum.equals(tail)) {
    const [expected, got] = [tail, sum].map((value) => value.toString("hex"));
    throw new Error(`expected sha256 ${expected}, got ${got}: the snapshot was corrupted in transit`);
  }
  return bytes;
}

/** Collects a batch of chunks while the one before is written. */
class BatchedWriter {
  readonly #file: FileHandle;
  #batch: Buffer[] = [];
  #batchBytes = 0;
  #unsyncedBytes = 0;
  #writing: Promise<void> = Promise.resolve();
  #syncing: Promise<void> = Promise.resolve();

  constructor(file: FileHandle) {
    this.#file = file;
  }

  /** @returns whether the batch is full */
  add(chunk: Buffer): boolean {
    this.#batch.push(chunk);
    this.#batchBytes += chunk.length;
    return this.#batchBytes >= batchBytes;
  }

  /** Waits for the previous write, and starts the next one. */
  async flush(): Promise<void> {
    await this.#writing;
    this.#unsyncedBytes += this.#batchBytes;
    this.#writing = this.#write(this.#batch);
    // The next `flush` or `settle` reports a failure.
    this.#writing.catch(() => undefined);
    this.#batch = [];
    this.#batchBytes = 0;
  }

  /** Waits for all operations. The kernel reports a failed sync only once, so none may be ignored. */
  async settle(): Promise<void> {
    await this.#writing;
    await this.#syncing;
  }

  async #write(batch: Buffer[]): Promise<void> {
    while (batch.length > 0) {
      const { bytesWritten } = await this.#file.writev(batch);
      const isWhole = bytesWritten === batch.reduce((sum, { length }) => sum + length, 0);
      batch = isWhole ? [] : [Buffer.concat(batch).subarray(bytesWritten)];
    }
    if (this.#unsyncedBytes < unsyncedBytesMax) return;
    this.#unsyncedBytes = 0;
    await this.#syncing;
    this.#syncing = this.#file.datasync();
    this.#syncing.catch(() => undefined);
  }
}

/** Reduces Node's message, such as `ENOSPC: no space left on device, write`, to the description that Go prints. */
function describeErrno(error: unknown): string {
  return errorMessage(error)
    .replace(/^E[A-Z0-9]+: /, "")
    .replace(/, \w+( '.*')?$/, "");
}
