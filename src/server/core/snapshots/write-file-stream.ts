import { crc32 } from "node:zlib";
import type { Snapshot } from "../../../raft/index.ts";
import type { SharedFile, SharedFiles } from "../../../store/backend/index.ts";
import {
  encodeManifest,
  endBytes,
  fileHeadBytes,
  frameKinds,
  lengthBytes,
  nameBytesMax,
  sumBytes,
} from "./file-frames.ts";
import { fileStreamBlockBytes } from "./limits.ts";

interface FileStreamSource {
  /** Segments to send while the store stays in use: the current ones, then those created meanwhile. */
  ahead(): AsyncIterable<SharedFiles>;
  /** Called when the segments sent ahead are done. */
  manifest(): Promise<SourceManifest>;
}

export interface SourceManifest {
  readonly snapshot: Snapshot;
  readonly files: SharedFiles;
}

/**
 * Encodes the frames of `file-frames.ts` in blocks. The next block is read while the caller uses the current block,
 * which stays valid only until the caller requests the next. Rejects if a file cannot be read.
 */
export async function* writeFileStream(source: FileStreamSource): AsyncGenerator<Buffer, void> {
  const blocks = new FileStreamWriter(source).blocks();
  let next = blocks.next();
  try {
    for (;;) {
      const { done, value } = await next;
      if (done) return;
      next = blocks.next();
      // Avoid an unhandled rejection: the promise is awaited only after the block is used, if at all.
      next.catch(() => undefined);
      yield value;
    }
  } finally {
    await next.catch(() => undefined);
    await blocks.return();
  }
}

class FileStreamWriter {
  readonly #source: FileStreamSource;
  /** Two blocks are filled in turn, so each is overwritten when the next but one is requested. */
  #block = Buffer.allocUnsafeSlow(fileStreamBlockBytes);
  #other = Buffer.allocUnsafeSlow(fileStreamBlockBytes);
  #filled = 0;
  readonly #sent = new Set<string>();
  #files = 0;

  constructor(source: FileStreamSource) {
    this.#source = source;
  }

  async *blocks(): AsyncGenerator<Buffer, void> {
    for await (const segments of this.#source.ahead()) {
      for (const segment of segments.files) {
        if (this.#sent.has(segment.name)) continue;
        this.#sent.add(segment.name);
        yield* this.#file(segments, segment);
      }
    }
    const { snapshot, files } = await this.#source.manifest();
    const isSent = ({ name }: SharedFile): boolean => this.#sent.has(name);
    const stays = files.files.filter(isSent).map(({ name }) => name);
    yield* this.#manifest(encodeManifest({ snapshot, stays }));
    for (const file of files.files) if (!isSent(file)) yield* this.#file(files, file);
    yield* this.#end();
  }

  async *#file({ open }: SharedFiles, { name, sizeBytes }: SharedFile) {
    this.#files++;
    yield* this.#roomFor(fileHeadBytes + nameBytesMax);
    const start = this.#filled;
    this.#writeHead({ name, sizeBytes });
    let sum = crc32(this.#block.subarray(start, this.#filled));
    const file = await open(name);
    try {
      for (let at = 0; at < sizeBytes;) {
        if (this.#filled === this.#block.length) yield this.#take();
        const into = this.#block.subarray(this.#filled, this.#filled + sizeBytes - at);
        if ((await file.read(into, at)) < into.length) throw new Error(`${name} is truncated`);
        sum = crc32(into, sum);
        this.#filled += into.length;
        at += into.length;
      }
    } finally {
      await file.close();
    }
    yield* this.#roomFor(sumBytes);
    this.#filled = this.#block.writeUInt32BE(sum, this.#filled);
  }

  #writeHead({ name, sizeBytes }: SharedFile): void {
    const block = this.#block;
    let at = this.#filled;
    block[at++] = frameKinds.file;
    block[at++] = name.length;
    at += block.write(name, at, "latin1");
    this.#filled = block.writeBigUInt64BE(BigInt(sizeBytes), at);
  }

  *#manifest(content: Buffer): Generator<Buffer, void> {
    const head = Buffer.alloc(1 + lengthBytes);
    head[0] = frameKinds.manifest;
    head.writeUInt32BE(content.length, 1);
    const sum = Buffer.alloc(sumBytes);
    sum.writeUInt32BE(crc32(content, crc32(head)));
    for (const piece of [head, content, sum]) yield* this.#bytes(piece);
  }

  *#bytes(bytes: Buffer): Generator<Buffer, void> {
    for (let at = 0; at < bytes.length;) {
      if (this.#filled === this.#block.length) yield this.#take();
      const copied = bytes.copy(this.#block, this.#filled, at);
      this.#filled += copied;
      at += copied;
    }
  }

  *#end(): Generator<Buffer, void> {
    yield* this.#roomFor(endBytes);
    const start = this.#filled;
    this.#block[start] = frameKinds.end;
    this.#filled = this.#block.writeUInt32BE(this.#files, start + 1);
    const sum = crc32(this.#block.subarray(start, this.#filled));
    this.#filled = this.#block.writeUInt32BE(sum, this.#filled);
    yield this.#take();
  }

  *#roomFor(bytes: number): Generator<Buffer, void> {
    if (this.#block.length - this.#filled < bytes) yield this.#take();
  }

  #take(): Buffer {
    const filled = this.#block.subarray(0, this.#filled);
    [this.#block, this.#other, this.#filled] = [this.#other, this.#block, 0];
    return filled;
  }
}
