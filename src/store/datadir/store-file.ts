// A store file consists of bbolt pages, followed by their SHA-256 if the file is a snapshot. A file copied from a data
// directory has no checksum. The page size is a multiple of 512 bytes, so 32 extra bytes indicate a checksum.
import { createHash } from "node:crypto";
import type { FileHandle } from "node:fs/promises";
import { type Clock, crc32c, type Logger } from "../../platform/base/index.ts";
import { openTrusted } from "../../platform/host/index.ts";
import { type BoltFile, openBolt } from "../backend/bolt/index.ts";
import { type Backend, type Bucket, buckets, loadNativeChecksums } from "../backend/index.ts";
import { lineageKey } from "../membership/index.ts";
import { checksumRevisionEntries, hashRevisionEntries, openStore } from "../mvcc/index.ts";
import { isFirstAuthRevision, ownMetaKeys, readMeta } from "../snapshot/index.ts";

const sumBytes = 32;
const sectorBytes = 512;

export interface StoreFile {
  readonly bolt: BoltFile;
  readonly hasSum: boolean;
  /** When it was last written. */
  readonly writtenAt: Date;
  readonly sizeBytes: number;
  /** Throws if the file has a wrong checksum. */
  checkSum(): Promise<void>;
  close(): Promise<void>;
}

/** @throws {Error} describing the actual file type, {BoltError} or the system's error */
export async function openStoreFile(path: string): Promise<StoreFile> {
  await loadNativeChecksums().catch(() => undefined);
  const handle = await openTrusted(path);
  try {
    const { size: sizeBytes, mtime: writtenAt } = await handle.stat();
    const hasSum = sizeBytes % sectorBytes === sumBytes;
    const pagesBytes = hasSum ? sizeBytes - sumBytes : sizeBytes;
    const bolt = await openBolt({
      sizeBytes: pagesBytes,
      read: (offset, length) => readInto(handle, Buffer.allocUnsafeSlow(length), offset),
    }).catch(async (error: unknown) => {
      const other = await describeFileType(handle);
      throw other === undefined ? error : new Error(`${path} is not a snapshot: ${other}`);
    });
    return {
      bolt,
      hasSum,
      writtenAt,
      sizeBytes,
      checkSum: () => (hasSum ? checkSum(handle, path, pagesBytes) : Promise.resolve()),
      close: () => handle.close(),
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/** A snapshot must have a correct checksum, unless the check is disabled. @throws {Error} */
export async function checkHash(file: StoreFile, isSkipped: boolean): Promise<void> {
  if (isSkipped) return;
  if (!file.hasSum) throw new Error("snapshot missing hash but --skip-hash-check=false");
  await file.checkSum();
}

async function readInto(handle: FileHandle, bytes: Buffer, offset: number): Promise<Buffer> {
  const { length } = bytes;
  for (let at = 0; at < length;) {
    const { bytesRead } = await handle.read(bytes, at, length - at, offset + at);
    if (bytesRead === 0) throw new Error(`Unexpected end of file at byte ${offset + at}`);
    at += bytesRead;
  }
  return bytes;
}

async function checkSum(handle: FileHandle, path: string, pagesBytes: number): Promise<void> {
  const hash = createHash("sha256");
  // Two buffers alternate, so that one is filled while the other is hashed.
  const buffers = [Buffer.allocUnsafeSlow(copyBlockBytes), Buffer.allocUnsafeSlow(copyBlockBytes)];
  const read = (block: number): Promise<Buffer> => {
    const at = block * copyBlockBytes;
    return readInto(handle, buffers[block % 2]!.subarray(0, Math.max(0, pagesBytes - at)), at);
  };
  for (let block = 0, bytes = await read(0); bytes.length > 0;) {
    const next = read(++block);
    hash.update(bytes);
    bytes = await next;
  }
  const found = hash.digest();
  const expected = await readInto(handle, Buffer.alloc(sumBytes), pagesBytes);
  if (found.equals(expected)) return;
  throw new Error(`expected sha256 ${expected.toString("hex")}, got ${found.toString("hex")}: ${path} is damaged`);
}

// The magic numbers of file types that are mistaken for a snapshot, usually because they contain one.

const packed: readonly (readonly [name: string, firstBytes: string])[] = [
  ["a gzip", "1f8b"],
  ["a zip", "504b0304"],
  ["a zstd", "28b52ffd"],
  ["an xz", "fd377a585a00"],
  ["a bzip2", "425a68"],
  ["an lz4", "04224d18"],
];
const encrypted: readonly (readonly [name: string, firstBytes: string])[] = [
  ["openssl", Buffer.from("Salted__").toString("hex")],
  ["age", Buffer.from("age-encryption.org").toString("hex")],
];
/** Position of the magic number in a tar archive. */
const tarMark = { at: 257, text: "ustar" };
const headBytes = 512;

/** Describes a file that is not a snapshot for an error message. Returns undefined if its type is not recognized. */
async function describeFileType(file: FileHandle): Promise<string | undefined> {
  const { bytesRead, buffer } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0);
  if (bytesRead === 0) return "the file is empty: use another copy";
  const head = buffer.toString("hex", 0, bytesRead);
  for (const [name, firstBytes] of packed) {
    if (head.startsWith(firstBytes)) return `this is ${name} file: unpack it first`;
  }
  for (const [name, firstBytes] of encrypted) {
    if (head.startsWith(firstBytes)) return `this is encrypted by ${name}: decrypt it first`;
  }
  if (buffer.toString("latin1", tarMark.at).startsWith(tarMark.text)) {
    return "this is a tar archive: unpack it first";
  }
  const isText = buffer.subarray(0, bytesRead).every((byte) => byte >= 0x20 || isSpace(byte));
  const line = buffer.toString("utf8", 0, Math.min(bytesRead, 80)).split("\n")[0]!;
  return isText ? `this is a text file that begins with ${JSON.stringify(line)}` : undefined;
}

function isSpace(byte: number): boolean {
  return byte === 0x09 || byte === 0x0a || byte === 0x0d;
}

/** Chunk size for reading and writing files. */
const copyBlockBytes = 1 << 20;

/** How long a tool waits for another process to release a data directory, in milliseconds. */
export const lockWaitMs = 2_000;

/** After this time a tool reports that it is waiting for a data directory, in milliseconds (etcdutl: defrag). */
export const lockNoteMs = 1_000;

/**
 * HashKV of the store in a file, up to a revision (0: the newest).
 * @throws {BoltError | RevisionPairError | CompactedError | FutureRevisionError}
 */
export async function hashOfFile(bolt: BoltFile, revision: number) {
  const meta = await readMeta(bolt);
  return hashRevisionEntries(
    { pairs: () => bolt.pairs("key"), meta: (key) => meta.get(key.toString("latin1")) },
    revision,
  );
}

/** The output of `snapshot status` for a file (etcd: snapshot.Status). */
export interface StoreStatus {
  /** CRC-32C over the names and key-values of all buckets. */
  readonly hash: number;
  /** Revision of the last record; 0 if there is none. */
  readonly revision: bigint;
  /** Number of key-values in all buckets, including all revisions. */
  readonly totalKeys: number;
  readonly totalBytes: number;
}

/** Reads the whole file. @throws {BoltError} if it breaks its format */
export async function statusOf(bolt: BoltFile): Promise<StoreStatus> {
  let hash = 0;
  const summary = await summarize(bolt, async (name) => {
    const { crc, count } = await bolt.checksum(name, crc32c(hash, Buffer.from(name)));
    hash = crc;
    return count;
  });
  return { hash, ...summary };
}

/** Like `statusOf`, without the hash. A later `checkSameBuckets` reuses its pass over the file. */
export function summarizeFile(bolt: BoltFile): Promise<Omit<StoreStatus, "hash">> {
  return summarize(bolt, async (name) => (await bolt.checksum(name)).count);
}

async function summarize(
  bolt: BoltFile,
  count: (bucket: string) => Promise<number>,
): Promise<Omit<StoreStatus, "hash">> {
  const names = await bolt.bucketNames();
  let totalKeys = 0;
  for (const name of names) totalKeys += await count(name);
  const last = names.includes("key") ? await bolt.last("key") : undefined;
  const revision = last !== undefined && last.key.length >= 8 ? last.key.readBigUInt64BE() : 0n;
  return { revision, totalKeys, totalBytes: bolt.usedBytes };
}

// Compares a store of the appliance with a bbolt file: both sides are read independently, and their hashes must agree.

/** Pages of the key space cached while it is hashed. */
const pageCacheBytesMax = 32 << 20;

interface Comparison {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Buckets that may differ. */
  readonly leftOut?: readonly Bucket[];
}

export interface VerifiedStore {
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
  /** Keys that exist at `revision`. */
  readonly liveKeys: number;
}

/**
 * Compares the checksums of all buckets. That of `key` covers every record, including those that HashKV skips.
 * @throws {Error} naming the bucket that differs
 */
export async function checkSameBuckets(
  file: BoltFile,
  backend: Backend,
  { logger, leftOut = [] }: Comparison,
): Promise<void> {
  logger.info("comparing the stores");
  const names = await file.bucketNames();
  for (const bucket of buckets) {
    if (leftOut.includes(bucket)) continue;
    const isInFile = names.includes(bucket);
    const [ofFile, ofStore] = await Promise.all(
      bucket === "key"
        ? [isInFile ? file.checksum(bucket).then(({ crc }) => crc) : 0, checksumRevisionEntries(backend.history)]
        : [isInFile ? bucketChecksum(bucket, file.pairs(bucket)) : 0, bucketChecksum(bucket, backend.entries(bucket))],
    );
    if (ofFile !== ofStore) throw mismatchError(`bucket ${bucket}`, ofFile!, ofStore!);
  }
}

/**
 * Opens the backend as a member would, and compares its HashKV and its other buckets.
 * @returns the common hash
 * @throws {Error} naming what differs
 */
export async function checkSameStore(file: BoltFile, backend: Backend, comparison: Comparison): Promise<VerifiedStore> {
  const { clock, leftOut = [] } = comparison;
  await checkSameBuckets(file, backend, { ...comparison, leftOut: [...leftOut, "key"] });
  const store = await openStore({ backend, clock, pageCacheBytesMax });
  try {
    const ofStore = await store.hashKv(0);
    const { hash, hashRevision: revision, compactRevision } = ofStore;
    const verified = { hash, revision, compactRevision, liveKeys: store.keyCount };
    if (leftOut.includes("key")) return verified;
    const ofFile = await hashOfFile(file, 0);
    const formatHash = ({ hash, hashRevision, compactRevision }: typeof ofStore): string =>
      `hash ${hash} at revision ${hashRevision}, compacted at ${compactRevision}`;
    if (formatHash(ofFile) !== formatHash(ofStore)) {
      throw new Error(`The stores differ: the file has ${formatHash(ofFile)}, the store ${formatHash(ofStore)}`);
    }
    return verified;
  } finally {
    await store.close();
  }
}

function mismatchError(what: string, ofFile: number, ofStore: number): Error {
  return new Error(
    `The stores differ in ${what}: the file has checksum ${ofFile.toString(16)}, the store ${ofStore.toString(16)}`,
  );
}

/** Computes a checksum of the key-values that both stores must share. It is 0 for an empty bucket. */
async function bucketChecksum(
  bucket: Bucket,
  chunks: AsyncIterable<readonly { readonly key: Buffer; readonly value: Buffer }[]>,
): Promise<number> {
  let sum = 0;
  for await (const pairs of chunks) {
    for (const pair of pairs) {
      const { key, value } = pair;
      // The lineage is excluded from the comparison, because a restore replaces it.
      const isOwn = bucket === "meta" && (ownMetaKeys.has(key.toString("latin1")) || key.equals(lineageKey));
      const isImplied = bucket === "auth" && isFirstAuthRevision(pair);
      if (!isOwn && !isImplied) sum = crc32c(crc32c(sum, key), value);
    }
  }
  return sum;
}
