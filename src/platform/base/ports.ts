// The interfaces to the outside world for the server and everything below it. Each port has a real implementation in
// host/ and a simulated one for tests; the composition root passes them in. Nothing below the server uses clocks or
// randomness otherwise.

/** Milliseconds on a clock that never goes back; only differences are meaningful. */
export type MonotonicMs = number;
/** Milliseconds since 1970 on the machine's wall clock; may jump. */
export type WallMs = number;

export interface Timer {
  cancel(): void;
}

export interface Clock {
  monotonicMs(): MonotonicMs;
  wallMs(): WallMs;
  /** The CPU time of this thread, which takes microseconds to read. Absent if the thread never waits for a CPU. */
  cpuMs?(): number;
  /** Calls `run` once after `delayMs`. Does not keep the process alive by itself. */
  after(delayMs: number, run: () => void): Timer;
  /** Like `after`, at the nearest future multiple of `timerGridMs`. Use it through `afterAbout`. */
  onGrid?(delayMs: number, run: () => void): Timer;
  /** Calls `run` after the IO events of this event loop iteration are handled, to batch the work of one iteration. */
  soon(run: () => void): void;
  /** Resolves after pending I/O has been handled. Long synchronous work awaits it between slices. */
  yield(): Promise<void>;
  /**
   * Whether a slice must end although it has time left. Only a simulated clock has this method: work takes no virtual
   * time, so a slice would otherwise never end.
   */
  preempts?(): boolean;
}

export interface Random {
  /** A uniformly distributed integer, 0 <= n < bound. */
  below(bound: number): number;
  bytes(length: number): Buffer;
}

export type LogLevel = "debug" | "info" | "warn" | "error" | "fatal";
/** Allowed values of a structured log field. The caller formats identifiers as lower-case hex. */
export type LogValue =
  string | number | bigint | boolean | null | undefined | readonly LogValue[] | { readonly [key: string]: LogValue };
export type LogFields = { readonly [key: string]: LogValue };

export interface Logger {
  debug(msg: string, fields?: LogFields): void;
  info(msg: string, fields?: LogFields): void;
  warn(msg: string, fields?: LogFields): void;
  error(msg: string, fields?: LogFields): void;
}

/**
 * An open file. Positions and lengths are bytes. All methods reject with the system error (`code` ENOSPC, EIO, ...).
 */
export interface DiskFile {
  /** Writes all of `bytes` at `position`; durable only after `sync`. */
  write(bytes: Buffer, position: number): Promise<void>;
  /** Writes all of `bytes` at `position` and resolves once they are durable (data and size). One system call. */
  writeDurable(bytes: Buffer, position: number): Promise<void>;
  /**
   * Fills `into` from `position`; resolves with the number of bytes read, fewer than requested only at the end of the
   * file.
   */
  read(into: Buffer, position: number): Promise<number>;
  sync(): Promise<void>;
  truncate(length: number): Promise<void>;
  size(): Promise<number>;
  close(): Promise<void>;
}

export interface DiskEntry {
  readonly name: string;
  readonly isDirectory: boolean;
}

export type OpenMode = "create" | "existing" | "bulk" | "uncached";

/** A file system. Creating, renaming or removing is durable only after `syncDirectory` of the parent. */
export interface Disk {
  /**
   * Opens for reading and writing. "create" creates the file and fails if it exists; "existing" fails if it does not.
   * "bulk" is "create" for a file that is written once, in consecutive blocks, and not read soon: if the system
   * supports it, the data is not cached in memory. Use blocks of `pageAlignedBlocks` for that. "uncached" is
   * "existing" for a file that is read from the medium instead of the kernel's cache, if the system supports it.
   */
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  readFile(path: string): Promise<Buffer>;
  readDirectory(path: string): Promise<DiskEntry[]>;
  exists(path: string): Promise<boolean>;
  /** Size of a file in bytes. */
  sizeOf(path: string): Promise<number>;
  /** The space that this process may still use on the file system of an existing path. */
  freeBytes(path: string): Promise<number>;
  /** Creates the directory and its parents; mode 0700. No error if it exists. */
  makeDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

export type ReadOnlyFile = Pick<DiskFile, "read" | "size" | "close">;

/** The part of `Disk` that is needed to verify files. */
export interface ReadOnlyDisk extends Pick<Disk, "readFile" | "readDirectory"> {
  open(path: string, mode: "existing"): Promise<ReadOnlyFile>;
}

/** The kernel's side of TCP connections. For any other descriptor, the methods do nothing and return undefined. */
export interface TcpSockets {
  /** The memory of the output that is unsent or unacknowledged. */
  readQueuedBytes(descriptor: number | undefined): number | undefined;
  /** The sum of the bytes received and the bytes that the peer has acknowledged. */
  readTransferredBytes(descriptor: number | undefined): number | undefined;
  /** Limits the output that waits in the kernel. The output in flight still follows the bandwidth-delay product. */
  limitUnsent(descriptor: number | undefined, bytesMax: number): void;
  /** If output is queued, closing the socket will reset the connection. */
  discardOnClose(descriptor: number | undefined): void;
}
