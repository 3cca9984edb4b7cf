import { crc32 } from "node:zlib";
import { errorMessage, freeBuffer } from "../../../platform/base/index.ts";
import type { Snapshot } from "../../../raft/index.ts";
import type { FilesSink } from "../../../store/backend/index.ts";
import { SnapshotRejectedError } from "../../../store/snapshot/index.ts";
import { decodeManifest, frameKinds, lengthBytes, type SnapshotManifest, sumBytes } from "./file-frames.ts";
import { manifestBytesMax } from "./limits.ts";

export interface FileStreamRead {
  /** Length of the stream. */
  readonly bytes: number;
  readonly snapshot: Snapshot;
}

/**
 * Passes the files on as they arrive.
 * @throws {SnapshotRejectedError} if the frames are incomplete or damaged; earlier files have been passed on by then
 */
export async function readFileStream(chunks: AsyncIterable<Buffer>, files: FilesSink): Promise<FileStreamRead> {
  const bytes = new ByteReader(chunks);
  let manifest: SnapshotManifest | undefined;
  try {
    for (let count = 0; ;) {
      const kind = await bytes.exactly(1);
      switch (kind[0]) {
        case frameKinds.file:
          await readFile(bytes, { files, sum: crc32(kind) });
          count++;
          continue;
        case frameKinds.manifest:
          if (manifest !== undefined) throw damaged("duplicate manifest frame");
          manifest = parseManifest(await readManifest(bytes, kind));
          await files.keepOnly(manifest.stays);
          continue;
        case frameKinds.end:
          if (manifest === undefined) throw damaged("missing manifest frame");
          await readEnd(bytes, { count, sum: crc32(kind) });
          return { bytes: bytes.count, snapshot: manifest.snapshot };
        default:
          throw damaged(`unknown frame type ${kind[0]}`);
      }
    }
  } finally {
    await bytes.close();
  }
}

async function readFile(bytes: ByteReader, { files, sum }: { readonly files: FilesSink; sum: number }): Promise<void> {
  const length = await bytes.exactly(1);
  sum = crc32(length, sum);
  const nameText = await bytes.exactly(length[0]!);
  sum = crc32(nameText, sum);
  const name = nameText.toString("latin1");
  const size = await bytes.exactly(8);
  sum = crc32(size, sum);
  await files.begin(name);
  for (let left = size.readBigUInt64BE(); left > 0n;) {
    const some = await bytes.some(left);
    sum = crc32(some, sum);
    left -= BigInt(some.length);
    await files.write(some);
  }
  const found = await bytes.exactly(sumBytes);
  if (found.readUInt32BE() !== sum) throw damaged(`checksum mismatch in ${name}`);
  await files.end();
}

async function readManifest(bytes: ByteReader, kind: Buffer): Promise<Buffer> {
  const length = await bytes.exactly(lengthBytes);
  const size = length.readUInt32BE();
  if (size > manifestBytesMax) throw damaged(`the manifest has ${size} bytes; expected at most ${manifestBytesMax}`);
  const content = await bytes.exactly(size);
  const found = await bytes.exactly(sumBytes);
  if (found.readUInt32BE() !== crc32(content, crc32(length, crc32(kind)))) {
    throw damaged("checksum mismatch in the manifest");
  }
  return content;
}

/** Decodes a manifest whose checksum is verified. A failure therefore means that the sender wrote invalid data. */
function parseManifest(content: Buffer): SnapshotManifest {
  try {
    return decodeManifest(content);
  } catch (error) {
    throw damaged(`invalid manifest: ${errorMessage(error)}`);
  }
}

async function readEnd(
  bytes: ByteReader,
  { count, sum }: { readonly count: number; readonly sum: number },
): Promise<void> {
  const counted = await bytes.exactly(4);
  const found = await bytes.exactly(sumBytes);
  if (found.readUInt32BE() !== crc32(counted, sum)) throw damaged("checksum mismatch in the end frame");
  if (counted.readUInt32BE() !== count) {
    throw damaged(`received ${count} files; expected ${counted.readUInt32BE()}`);
  }
  if (!(await bytes.isAtEnd())) throw damaged("unexpected data after the end frame");
}

function damaged(reason: string): SnapshotRejectedError {
  return new SnapshotRejectedError(`its files are damaged: ${reason}`);
}

const nothing: Buffer = Buffer.alloc(0);

class ByteReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #chunk: Buffer = nothing;
  #at = 0;
  /** Number of bytes read so far. */
  count = 0;

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns between 1 and `wanted` bytes, as far as they have arrived. They are valid until the next call. */
  async some(wanted: bigint): Promise<Buffer> {
    if (await this.isAtEnd()) throw damaged("the body is truncated");
    const there = this.#chunk.length - this.#at;
    const end = this.#at + (wanted < BigInt(there) ? Number(wanted) : there);
    const taken = this.#chunk.subarray(this.#at, end);
    this.count += taken.length;
    this.#at = end;
    return taken;
  }

  async exactly(length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length);
    for (let at = 0; at < length;) at += (await this.some(BigInt(length - at))).copy(bytes, at);
    return bytes;
  }

  async isAtEnd(): Promise<boolean> {
    while (this.#at === this.#chunk.length) {
      freeBuffer(this.#chunk);
      const next = await this.#chunks.next();
      this.#chunk = next.done ? nothing : next.value;
      this.#at = 0;
      if (next.done) return true;
    }
    return false;
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }
}
