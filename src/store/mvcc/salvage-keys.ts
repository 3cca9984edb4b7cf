// Finds the newest record of each key in damaged segments, and copies those records to a new backend.
import { crc32c } from "../../platform/base/index.ts";
import {
  type Backend,
  type DatabaseRemains,
  type FoundRecord,
  findRecords,
  type Revision,
  recordHeaderBytes,
  type SegmentRemains,
  valueStates,
  writeRecordHeader,
} from "../backend/index.ts";
import { decodeKeyValue, keyValueBytes, payloadKey, readPutHead, readTombstone, writeKeyValue } from "./key-value.ts";
import { finishedCompactKey, scheduledCompactKey } from "./load.ts";
import { compareRevisions, emptyStoreRevision, encodeEtcdRevision, readEtcdRevision } from "./revision.ts";
import type { Key } from "./store-contract.ts";

/** Stands in for a lost value, so that log entries still find the key's revisions and lease. */
export const lostValue: Buffer = Buffer.from("\0salvage: this value is lost\0");

/** Unknown keys may have been written or deleted in these revisions. `last` is infinite if it is unknown. */
export interface RevisionGap {
  readonly first: number;
  readonly last: number;
}

interface NewestRecord extends Revision, Pick<FoundRecord, "state" | "isTombstone"> {
  readonly segment: SegmentRemains;
  readonly lease: bigint;
  /** Identifies the log entry that has written the record. Undefined for a tombstone and a lost value. */
  readonly valueCrc: number | undefined;
}

export interface KeySurvey {
  readonly isUnbounded: boolean;
  readonly newest: ReadonlyMap<Key, NewestRecord>;
  readonly gaps: readonly RevisionGap[];
  readonly revision: number;
  readonly damagedFiles: ReadonlySet<string>;
}

function isValid(record: FoundRecord): boolean {
  return record.isTombstone ? readTombstone(record) !== undefined : readPutHead(record)?.modRevision === record.main;
}

function readMain(record: FoundRecord): number {
  return record.main ?? readPutHead(record)?.modRevision ?? 0;
}

function compareRecords(a: Revision & Pick<FoundRecord, "state">, b: NewestRecord): number {
  return compareRevisions(a, b) || valueStates.indexOf(a.state) - valueStates.indexOf(b.state);
}

/** @param isUnbounded whether to use records that no descriptor covers; any of them may have been deleted */
export async function surveyKeys({ segments, buckets }: DatabaseRemains, isUnbounded: boolean): Promise<KeySurvey> {
  const newest = new Map<Key, NewestRecord>();
  const gaps: { first: number; last: number }[] = [];
  const damagedFiles = new Set<string>();
  const compacted = buckets
    .get("meta")
    ?.filter(({ key }) => key.equals(scheduledCompactKey) || key.equals(finishedCompactKey));
  let revision = Math.max(
    emptyStoreRevision,
    ...(compacted ?? []).map(({ value }) => readEtcdRevision(value)?.main ?? 0),
  );
  for (const segment of segments.filter(({ descriptor }) => isUnbounded || descriptor !== undefined)) {
    // No rewrite has made an unsealed segment, so its revisions follow those of all segments with lower numbers.
    const earlierGaps = segment.descriptor?.isSealed === false ? [...gaps] : [];
    for (const record of findRecords(await segment.read(), { ...segment, isUnbounded, isValid })) {
      if (record.state !== "verified" && record.state !== "unverified") damagedFiles.add(segment.name);
      if (record.state === "gap") {
        gaps.push({ first: record.first, last: record.last });
        continue;
      }
      const { sub, state, isTombstone } = record;
      const main = readMain(record);
      if (state === "verified") for (const gap of earlierGaps.splice(0)) gap.last = Math.min(gap.last, main);
      revision = Math.max(revision, main);
      // `bumpRevision` writes a record without a key.
      if (record.start === record.end) continue;
      const { key, lease, value } = decodeKeyValue(record);
      const valueCrc = isTombstone || state === "lost" ? undefined : crc32c(0, value);
      const found = { main, sub, state, isTombstone, lease, valueCrc, segment };
      if (!newest.has(key) || compareRecords(found, newest.get(key)!) > 0) newest.set(key, found);
    }
  }
  return {
    isUnbounded,
    newest,
    revision,
    damagedFiles,
    gaps: isUnbounded ? [{ first: 0, last: Number.POSITIVE_INFINITY }] : gaps,
  };
}

/**
 * Writes a history that is compacted at the survey's revision.
 * @throws {Error} if a file has become worse since the survey
 */
export async function copyKeys(survey: KeySurvey, into: Backend): Promise<void> {
  const { newest, revision } = survey;
  // Tools take a snapshot's revision from its last record, so that stays even if it is a tombstone.
  const kept = [...newest].filter(([, { isTombstone, main }]) => !isTombstone || main === revision);
  const payloads = new Map<Key, Buffer>();
  const records: Buffer[] = [];
  const flush = (): Promise<void> => {
    into.history.appendBlocks(Buffer.concat(records.splice(0)));
    return into.commit();
  };
  let [lastMain, sub] = [0, 0];
  for (const [key, { main, isTombstone, segment }] of kept.sort(([, a], [, b]) => compareRevisions(a, b))) {
    if (!payloads.has(key)) await flush().then(() => readPayloads(segment, { survey, payloads }));
    const payload = payloads.get(key);
    if (payload === undefined) {
      throw new Error(
        `Cannot salvage ${segment.name}: two reads differ; copy the data directory to another disk, and salvage the copy`,
      );
    }
    payloads.delete(key);
    // Sub revisions are renumbered, as those of damaged records may collide.
    sub = main === lastMain ? sub + 1 : 0;
    lastMain = main;
    const header = Buffer.allocUnsafe(recordHeaderBytes);
    writeRecordHeader(header, 0, { main, sub, isTombstone, length: payload.length });
    records.push(header, payload);
  }
  for (const key of revision > emptyStoreRevision ? [scheduledCompactKey, finishedCompactKey] : []) {
    into.put("meta", key, encodeEtcdRevision({ main: revision, sub: 0 }));
  }
  await flush();
}

async function readPayloads(
  segment: SegmentRemains,
  { survey, payloads }: { readonly survey: KeySurvey; readonly payloads: Map<Key, Buffer> },
): Promise<void> {
  for (const record of findRecords(await segment.read(), { ...segment, isUnbounded: survey.isUnbounded, isValid })) {
    if (record.state === "gap" || record.start === record.end) continue;
    const [key, main] = [payloadKey(record), readMain(record)];
    const wanted = survey.newest.get(key);
    if (wanted?.segment !== segment || wanted.main !== main || wanted.isTombstone !== record.isTombstone) continue;
    if (compareRecords({ ...record, main }, wanted) < 0 || (record.isTombstone && main < survey.revision)) continue;
    const isLost = wanted.state === "lost" && !wanted.isTombstone;
    payloads.set(key, isLost ? withLostValue(record) : record.bytes.subarray(record.start, record.end));
  }
}

function withLostValue(record: FoundRecord): Buffer {
  const fields = { ...decodeKeyValue(record), value: lostValue };
  const payload = Buffer.allocUnsafe(keyValueBytes(fields));
  writeKeyValue(payload, fields, 0);
  return payload;
}
