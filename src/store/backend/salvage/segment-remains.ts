// Finds the records of a segment whose file, descriptor or outline may be damaged or missing.
import { crc32 } from "node:zlib";
import { Bitmap } from "../segments/bitmap.ts";
import { type DirectorySize, directoryBytes, SegmentDirectory } from "../segments/directory.ts";
import { HeadWriter, headEnd, headIsTombstone, headPayloadStart } from "../segments/heads.ts";
import { decodeOutline, type OutlinePiece } from "../segments/outline.ts";
import {
  recordEnd,
  recordHeaderBytes,
  recordIsTombstone,
  recordMain,
  recordPayloadStart,
  recordSub,
} from "../segments/records.ts";
import type { decodeDescriptor } from "../segments/segment.ts";
import { correctBit } from "./correct-bit.ts";

/** What is known about a record's value, from worst to best. */
export const valueStates = ["lost", "unverified", "corrected", "verified"] as const;

export interface FoundRecord {
  /** Undefined if only the payload has the revision. */
  readonly main: number | undefined;
  readonly sub: number;
  readonly isTombstone: boolean;
  readonly state: (typeof valueStates)[number];
  /** The payload, or only the head. */
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** Live records of these revisions may be missing, or have wrong keys. Unknown bounds are 0 and infinity. */
interface RecordGap {
  readonly state: "gap";
  readonly first: number;
  readonly last: number;
}

export interface SegmentRemains {
  readonly name: string;
  readonly number: number;
  readonly descriptor: ReturnType<typeof decodeDescriptor> | undefined;
  readonly pieces: readonly OutlinePiece[];
  readonly hasFile: boolean;
  /** Unreadable parts are zeros. */
  read(): Promise<Buffer>;
}

interface Search {
  /** Whether the descriptor may be outdated, so that the whole file counts. */
  readonly isUnbounded: boolean;
  /** Whether the payload is a KeyValue of that revision. */
  isValid(record: FoundRecord): boolean;
}

interface Block {
  readonly start: number;
  readonly end: number;
  readonly crc: number;
  readonly firstOrdinal: number;
}

interface Layout {
  readonly dataBytes: number;
  /** These may come from a damaged directory. A block that matches its checksum is right nevertheless. */
  readonly blocks: readonly Block[];
  /** The next two are present only if they are verified. */
  readonly directory?: SegmentDirectory | undefined;
  readonly heads?: Buffer | undefined;
}

/** Yields the live records in no order. A damaged record may appear twice, in different states. */
export function* findRecords(bytes: Buffer, source: SegmentRemains & Search): Generator<FoundRecord | RecordGap, void> {
  const { dataBytes, blocks, directory, heads } = findLayout(bytes, source);
  const dead = source.descriptor?.dead ?? new Bitmap();
  const done = new Set(dead.without(new Bitmap()));
  if (!source.isUnbounded && done.size === source.descriptor?.records) return;
  let verifiedEnd = 0;
  let lastMain = 0;
  function* skipTo(end: number, last: number): Generator<FoundRecord | RecordGap, void> {
    if (directory !== undefined || end <= verifiedEnd) return;
    yield { state: "gap", first: lastMain, last };
    yield* scan(bytes.subarray(verifiedEnd, end), { ...source, state: "unverified" });
  }
  for (const { start, end, crc, firstOrdinal } of blocks) {
    const block = bytes.subarray(start, end);
    let ordinal = firstOrdinal;
    if (block.length === end - start && crc32(block) === crc) {
      yield* skipTo(start, recordMain(block, 0));
      for (let at = 0; at < block.length; at = recordEnd(block, at), ordinal++) {
        if (!dead.has(ordinal)) yield readRecord(block, at, "verified");
        done.add(ordinal);
        lastMain = recordMain(block, at);
      }
      verifiedEnd = end;
    } else if ((directory !== undefined || blocks.length === 1) && correctBit(block, crc)) {
      for (const record of scan(block, { ...source, state: "corrected" })) if (!dead.has(ordinal++)) yield record;
      if (directory !== undefined) continue;
      yield { state: "gap", first: 0, last: Number.POSITIVE_INFINITY };
      verifiedEnd = end;
    } else if (directory !== undefined && heads === undefined) yield* scan(block, { ...source, state: "lost" });
  }
  yield* skipTo(dataBytes, Number.POSITIVE_INFINITY);
  yield* describeOthers({ directory, heads }, done);
  if (source.isUnbounded && !source.descriptor?.isSealed)
    yield* scan(bytes.subarray(dataBytes), { ...source, state: "unverified" });
}

/** What the heads and the directory say about the records that are neither verified nor dead. */
function* describeOthers(
  { directory, heads }: Partial<Layout>,
  done: ReadonlySet<number>,
): Generator<FoundRecord | RecordGap, void> {
  if (heads === undefined) {
    const mains = directory?.mains.filter((_, ordinal) => !done.has(ordinal)) ?? [];
    if (mains.length > 0) yield { state: "gap", first: mains[0]!, last: mains.at(-1)! };
    return;
  }
  for (let at = 0, ordinal = 0; at < heads.length; at = headEnd(heads, at), ordinal++) {
    const isTombstone = headIsTombstone(heads, at);
    if (done.has(ordinal) || (isTombstone && directory === undefined)) continue;
    const revision = { main: directory?.mains[ordinal], sub: directory?.subs[ordinal] ?? 0 };
    const payload = { bytes: heads, start: headPayloadStart(at), end: headEnd(heads, at) };
    yield { ...revision, ...payload, isTombstone, state: isTombstone ? "verified" : "lost" };
  }
}

function readRecord(bytes: Buffer, at: number, state: FoundRecord["state"]): FoundRecord {
  const [main, sub, isTombstone] = [recordMain(bytes, at), recordSub(bytes, at), recordIsTombstone(bytes, at)];
  return { main, sub, isTombstone, state, bytes, start: recordPayloadStart(at), end: recordEnd(bytes, at) };
}

/** Yields everything that looks like a record. */
function* scan(bytes: Buffer, { isValid, state }: Search & Pick<FoundRecord, "state">): Generator<FoundRecord, void> {
  for (let at = 0; at + recordHeaderBytes <= bytes.length; at++) {
    if (recordEnd(bytes, at) > bytes.length || !Number.isSafeInteger(2 * recordMain(bytes, at))) continue;
    const record = readRecord(bytes, at, state);
    if (!isValid(record)) continue;
    yield record;
    at = record.end - 1;
  }
}

function findLayout(bytes: Buffer, source: SegmentRemains & Search): Layout {
  const { descriptor, pieces, isUnbounded } = source;
  if (descriptor?.isSealed) {
    const { dataBytes, headsBytes, headsCrc, crc } = descriptor;
    const heads = bytes.subarray(dataBytes, dataBytes + headsBytes);
    const directory = readDirectory(bytes.subarray(dataBytes + headsBytes), descriptor);
    return {
      dataBytes,
      blocks: listBlocks(directory, dataBytes),
      directory: crc32(directory.encode()) === crc ? directory : undefined,
      heads: crc32(heads) === headsCrc ? heads : undefined,
    };
  }
  const inferred = isUnbounded ? inferSealed(bytes, source) : undefined;
  if (inferred !== undefined || descriptor === undefined) return inferred ?? { dataBytes: 0, blocks: [] };
  const { dataBytes, crc } = descriptor;
  const { directory, heads, dataCrc } = decodeOutline(pieces);
  if (directory.dataBytes !== dataBytes || dataCrc !== crc) {
    return { dataBytes, blocks: [{ start: 0, end: dataBytes, crc, firstOrdinal: 0 }] };
  }
  return { dataBytes, blocks: listBlocks(directory, dataBytes), directory, heads: Buffer.concat(heads.chunks) };
}

/** The records determine the size of their heads, and so the position of the directory. */
function inferSealed(bytes: Buffer, search: Search): Layout | undefined {
  const heads = new HeadWriter();
  let [dataBytes, records] = [0, 0];
  for (const { start, end } of scan(bytes, { ...search, state: "unverified" })) {
    if (start !== recordPayloadStart(dataBytes)) break;
    heads.add(bytes, dataBytes);
    dataBytes = end;
    records++;
  }
  const rest = bytes.subarray(dataBytes + heads.byteLength);
  const blocks = (rest.length - directoryBytes({ records, blocks: 0 })) / directoryBytes({ records: 0, blocks: 1 });
  if (!Number.isInteger(blocks) || blocks < 1 || blocks > records) return undefined;
  return { dataBytes, blocks: listBlocks(readDirectory(rest, { records, blocks }), dataBytes) };
}

function readDirectory(bytes: Buffer, size: DirectorySize): SegmentDirectory {
  const aligned = Buffer.alloc(directoryBytes(size));
  bytes.copy(aligned);
  return SegmentDirectory.decode(aligned, size);
}

function listBlocks(directory: SegmentDirectory, dataBytes: number): Block[] {
  return Array.from({ length: directory.blocks }, (_, block) => ({
    start: directory.blockStart(block),
    end: directory.blockStart(block + 1),
    crc: directory.blockCrc(block),
    firstOrdinal: directory.firstOfBlock(block),
  })).filter(({ start, end }) => start < end && end <= dataBytes);
}
