import {
  type Disk,
  type DiskFile,
  errorMessage,
  freeBuffer,
  isMissingFile,
  isUnreadable,
  type ReadOnlyFile,
} from "../../../platform/base/index.ts";
import { BackendError } from "../backend-error.ts";

/** Appended pieces are joined into writes of this size. */
const writeBytes = 1 << 20;

/** The dependencies that all segment files of one database share. */
export interface SegmentHost {
  readonly disk: Disk;
  readonly dir: string;
  /** @throws {BackendError} once the database is closed or replaced */
  assertReadable(): void;
  /** Called when a read finds damage. */
  onDamage(name: string, error: BackendError): void;
}

interface ReadFailure extends ErrorOptions {
  readonly reason: string;
}

export function formatSegmentName(number: number): string {
  return `${`${number}`.padStart(6, "0")}.seg`;
}

/** Returns the segment's number, or undefined if the name is not that of a segment file. */
export function parseSegmentName(name: string): number | undefined {
  const number = Number(/^(\d{6,10})\.seg$/.exec(name)?.[1]);
  return formatSegmentName(number) === name ? number : undefined;
}

/**
 * A file that is only appended to, and only by the process that created it. So copies of a database may share it.
 * Appended bytes can be read at once; they stay in memory until `writeUpTo` has made them durable. The file stays open
 * while anybody has retained it, even after it was removed.
 */
export class SegmentFile {
  readonly name: string;
  readonly #host: SegmentHost;
  #file: DiskFile | undefined;
  #durableBytes = 0;
  #byteLength = 0;
  /** The bytes after `#durableBytes`. */
  readonly #pending: Buffer[] = [];
  #references = 1;

  constructor(host: SegmentHost, number: number) {
    this.#host = host;
    this.name = formatSegmentName(number);
  }

  get #path(): string {
    return `${this.#host.dir}/${this.name}`;
  }

  get byteLength(): number {
    return this.#byteLength;
  }

  get pendingBytes(): number {
    return this.#byteLength - this.#durableBytes;
  }

  get isClosed(): boolean {
    return this.#references <= 0;
  }

  /** Opens an existing file. Anything after `byteLength` was written after the last commit, and is ignored. */
  async open(byteLength: number): Promise<void> {
    this.#file = await this.#host.disk.open(this.#path, "existing").catch((error: Error) => {
      throw this.classifyOpenError(error);
    });
    this.#durableBytes = byteLength;
    this.#byteLength = byteLength;
  }

  /** Returns the error to throw. */
  classifyOpenError(error: Error): Error {
    if (isMissingFile(error)) return this.damaged("the file is missing");
    return isUnreadable(error) ? this.damaged(`it cannot be opened: ${error.message}`, { cause: error }) : error;
  }

  /** The bytes must not change afterwards. */
  append(bytes: Buffer): void {
    this.#pending.push(bytes);
    this.#byteLength += bytes.length;
  }

  /**
   * Makes the file and its directory entry durable up to `byteLength`, which must be the end of an append. Calls must
   * not overlap. After a full disk the call can be repeated, and then writes the same bytes again.
   */
  async writeUpTo(byteLength: number): Promise<void> {
    if (byteLength <= this.#durableBytes) return;
    const { disk, dir } = this.#host;
    this.#file ??= await disk.open(this.#path, "create");
    let pieces = 0;
    for (let position = this.#durableBytes; position < byteLength;) {
      const first = pieces;
      let bytes = this.#pending[pieces++]!.length;
      while (position + bytes < byteLength && bytes + this.#pending[pieces]!.length <= writeBytes) {
        bytes += this.#pending[pieces++]!.length;
      }
      const joined = pieces - first > 1 ? Buffer.concat(this.#pending.slice(first, pieces), bytes) : undefined;
      await this.#file.write(joined ?? this.#pending[first]!, position);
      if (joined !== undefined) freeBuffer(joined);
      position += bytes;
    }
    await this.#file.sync();
    if (this.#durableBytes === 0) await disk.syncDirectory(dir);
    this.#pending.splice(0, pieces);
    this.#durableBytes = byteLength;
  }

  /**
   * Fills `into` with the bytes from `position` on, unverified.
   * @param source - The scrubber's descriptor of the file.
   * @throws {BackendError}
   */
  async read(into: Buffer, position: number, source?: ReadOnlyFile): Promise<void> {
    const failure = await this.tryRead(into, position, source);
    if (failure !== undefined) throw this.damaged(failure.reason, failure);
  }

  /** Like `read`, but returns damage instead of reporting it. */
  async tryRead(into: Buffer, position: number, source?: ReadOnlyFile): Promise<ReadFailure | undefined> {
    this.#host.assertReadable();
    const end = position + into.length;
    const storedBytes = Math.min(end, this.#durableBytes) - position;
    for (let at = this.#durableBytes, n = 0; at < end; at += this.#pending[n++]!.length) {
      const piece = this.#pending[n]!;
      if (at + piece.length > position) piece.copy(into, Math.max(0, at - position), Math.max(0, position - at));
    }
    if (storedBytes <= 0) return undefined;
    let found: number;
    try {
      found = await (source ?? this.#file!).read(
        storedBytes === into.length ? into : into.subarray(0, storedBytes),
        position,
      );
    } catch (cause) {
      this.#host.assertReadable();
      const reason = errorMessage(cause);
      // The disk has already retried the read.
      if (isUnreadable(cause)) return { reason: `it cannot be read at offset ${position}: ${reason}`, cause };
      throw new BackendError("read", `Cannot read ${this.#path} at offset ${position}: ${reason}`, { cause });
    }
    if (found >= storedBytes) return undefined;
    return { reason: `it ends at offset ${position + found}; expected ${this.#durableBytes}` };
  }

  /** Reports damage, and returns the error to throw. */
  damaged(reason: string, options?: ErrorOptions): BackendError {
    const error = new BackendError("corrupt", `Segment ${this.#path} is damaged: ${reason}`, options);
    this.#host.onDamage(this.name, error);
    return error;
  }

  retain(): void {
    this.#references++;
  }

  /** Drops a reference, and closes the file if it was the last. The file's creator holds the first reference. */
  async release(): Promise<void> {
    if (--this.#references === 0) await this.close();
  }

  /** Closes the file even if it is still retained. */
  async close(): Promise<void> {
    const file = this.#file;
    this.#references = 0;
    this.#file = undefined;
    // All committed bytes have been synced, so an error on close loses nothing.
    await file?.close().catch(() => undefined);
  }

  async remove(): Promise<void> {
    if (await this.#host.disk.exists(this.#path)) await this.#host.disk.remove(this.#path);
  }
}
