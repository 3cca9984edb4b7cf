// A change file holds the writes to a cluster after a backup. It is stored next to the backup:
//
//   etcd-<time>-r<revision>.<first revision, 16 digits>.changes
//
// It is a sequence of frames, and only ever grows: 4 bytes length of kind and body, 4 bytes CRC-32C of both, 1 byte
// kind, body. Numbers are big-endian, times are milliseconds since 1970. A crash may leave an incomplete frame at the
// end, which the next writer cuts off.
import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import { crc32c } from "../../platform/base/index.ts";
import { hostDisk, makeNamesDurable, openTrusted } from "../../platform/host/index.ts";
import { etcdserverpb, type mvccpb } from "../../wire/protobuf/index.ts";
import { frameBytesMax, readBlockBytes } from "./limits.ts";

export type ChangeFrame =
  /** The first frame of a file. It holds the cluster ID and the revision that precedes the file's changes. */
  | { readonly kind: "begin"; readonly clusterId: bigint; readonly after: number }
  /** Whole revisions, in order. If `isLate` is set, they were written at an unknown time since the previous frame. */
  | {
      readonly kind: "changes";
      readonly atMs: number;
      readonly isLate: boolean;
      readonly events: readonly mvccpb.Event[];
    }
  /** Until this time the cluster had written nothing after the last recorded revision. */
  | { readonly kind: "quiet"; readonly atMs: number }
  /** The TTL of a lease in seconds. Precedes the first change that uses the lease. */
  | { readonly kind: "lease"; readonly id: bigint; readonly term: bigint };

const kinds = ["begin", "changes", "late changes", "quiet", "lease"] as const;
const headBytes = 8;
const fileMode = 0o600;

function encodeFrame(frame: ChangeFrame): Buffer {
  const [kind, body] = encodeBody(frame);
  const bytes = Buffer.allocUnsafe(headBytes + 1 + body.length);
  bytes.writeUInt32BE(1 + body.length, 0);
  bytes.writeUInt8(kinds.indexOf(kind), headBytes);
  body.copy(bytes, headBytes + 1);
  bytes.writeUInt32BE(crc32c(0, bytes.subarray(headBytes)), 4);
  return bytes;
}

function encodeBody(frame: ChangeFrame): [kind: (typeof kinds)[number], body: Buffer] {
  switch (frame.kind) {
    case "begin":
      return ["begin", numbers(frame.clusterId, BigInt(frame.after))];
    case "changes": {
      const response = etcdserverpb.WatchResponse.create({ events: frame.events });
      const events = etcdserverpb.WatchResponse.encode(response);
      const kind = frame.isLate ? "late changes" : "changes";
      return [kind, Buffer.concat([numbers(BigInt(frame.atMs)), events])];
    }
    case "quiet":
      return ["quiet", numbers(BigInt(frame.atMs))];
    case "lease":
      return ["lease", numbers(BigInt.asUintN(64, frame.id), frame.term)];
  }
}

function numbers(...values: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(8 * values.length);
  for (const [n, value] of values.entries()) bytes.writeBigUInt64BE(value, 8 * n);
  return bytes;
}

export interface RawFrame {
  readonly kind: (typeof kinds)[number];
  readonly body: Buffer;
  /** Offset of the next frame. */
  readonly end: number;
}

export function decodeFrame({ kind, body }: RawFrame): ChangeFrame {
  const number = (n: number): bigint => body.readBigUInt64BE(8 * n);
  switch (kind) {
    case "begin":
      return { kind, clusterId: number(0), after: Number(number(1)) };
    case "changes":
    case "late changes": {
      const { events } = etcdserverpb.WatchResponse.decode(body.subarray(8));
      return {
        kind: "changes",
        atMs: body.readUInt32BE(0) * 2 ** 32 + body.readUInt32BE(4),
        isLate: kind === "late changes",
        events,
      };
    }
    case "quiet":
      return { kind, atMs: Number(number(0)) };
    case "lease":
      return { kind, id: BigInt.asIntN(64, number(0)), term: number(1) };
  }
}

interface FoundFrame {
  readonly frame: ChangeFrame;
  /** Offset of the next frame. */
  readonly end: number;
}

/** Yields frames in order, and stops at the first incomplete or damaged one. */
export async function* readFrames(path: string): AsyncGenerator<FoundFrame> {
  for await (const block of readBlocks(path)) for (const raw of block) yield { frame: decodeFrame(raw), end: raw.end };
}

/**
 * Like `readFrames`, without decoding, and with all frames of a read at once. A day can have a million frames, and an
 * asynchronous step for each costs more than its decoding.
 */
export async function* readBlocks(path: string): AsyncGenerator<readonly RawFrame[]> {
  const file = await openTrusted(path);
  try {
    yield* readOpenBlocks(file);
  } finally {
    await file.close();
  }
}

/** Like `readBlocks`; the file stays open. */
export async function* readOpenBlocks(file: FileHandle): AsyncGenerator<readonly RawFrame[]> {
  for (let position = 0, wanted = headBytes; wanted <= headBytes + frameBytesMax;) {
    const bytes = await readAt(file, position, Math.max(readBlockBytes, wanted));
    if (bytes.length < wanted) return;
    const frames: RawFrame[] = [];
    let at = 0;
    for (;;) {
      wanted = headBytes + (bytes.length - at < headBytes ? 0 : bytes.readUInt32BE(at));
      const [start, end] = [at + headBytes, at + wanted];
      if (end > bytes.length) break;
      const kind = start === end ? undefined : kinds[bytes[start]!];
      if (kind === undefined || crc32c(0, bytes, start, end) !== bytes.readUInt32BE(at + 4)) return yield frames;
      frames.push({ kind, body: bytes.subarray(start + 1, end), end: position + end });
      at = end;
    }
    yield frames;
    position += at;
  }
}

/** Returns fewer bytes only at the end of the file. */
async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length;) {
    const { bytesRead } = await file.read(bytes, at, length - at, position + at);
    if (bytesRead === 0) return bytes.subarray(0, at);
    at += bytesRead;
  }
  return bytes;
}

/** Appends frames to a file. */
export class ChangeWriter {
  readonly path: string;
  readonly #file: FileHandle;
  #sizeBytes: number;
  #isSynced = false;

  private constructor(path: string, file: FileHandle, sizeBytes: number) {
    this.path = path;
    this.#file = file;
    this.#sizeBytes = sizeBytes;
  }

  /** Creates a change file and makes its name durable. A file that a crash has left empty is replaced. */
  static async create(path: string, begin: ChangeFrame & { kind: "begin" }): Promise<ChangeWriter> {
    const file = await open(path, "w", fileMode);
    const writer = new ChangeWriter(path, file, 0);
    await writer.append([begin]);
    await writer.sync();
    await makeNamesDurable(hostDisk(), path);
    return writer;
  }

  /** Continues a file after its last complete frame. */
  static async resume(path: string, end: number): Promise<ChangeWriter> {
    const file = await open(path, "r+");
    await file.truncate(end);
    return new ChangeWriter(path, file, end);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get isSynced(): boolean {
    return this.#isSynced;
  }

  async append(frames: readonly ChangeFrame[]): Promise<void> {
    const bytes = Buffer.concat(frames.map(encodeFrame));
    for (let from = 0; from < bytes.length;) {
      const { bytesWritten } = await this.#file.write(bytes, from, bytes.length - from, this.#sizeBytes);
      from += bytesWritten;
      this.#sizeBytes += bytesWritten;
      this.#isSynced = false;
    }
  }

  async sync(): Promise<void> {
    if (this.#isSynced) return;
    const { sizeBytes } = this;
    await this.#file.datasync();
    // Frames may have been appended meanwhile.
    this.#isSynced = sizeBytes === this.#sizeBytes;
  }

  async close(): Promise<void> {
    try {
      await this.sync();
    } finally {
      await this.#file.close();
    }
  }
}

// File names. Change files share the prefix of their backup, and sort by revision.

export interface ChangeFileName {
  readonly name: string;
  /** The name of the backup without its extension, such as `etcd-2030-06-15T021503Z-r48211`. */
  readonly backup: string;
  readonly firstRevision: number;
}

const form = /^(etcd-\d{4}-\d\d-\d\dT\d{6}Z-r\d{1,16})\.(\d{16})\.changes$/;

export function backupStem(backupName: string): string {
  return backupName.replace(/\.db$/, "");
}

export function changeFilePath(directory: string, { backup, firstRevision }: Omit<ChangeFileName, "name">): string {
  return join(directory, `${backup}.${String(firstRevision).padStart(16, "0")}.changes`);
}

/** Returns undefined if the name is not that of a change file. */
export function parseChangeFileName(name: string): ChangeFileName | undefined {
  const match = form.exec(name);
  if (match === null) return undefined;
  return { name, backup: match[1]!, firstRevision: Number(match[2]) };
}
