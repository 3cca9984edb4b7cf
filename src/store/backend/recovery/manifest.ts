// A manifest of LevelDB: each record is an edit, each edit a list of fields, each with its tag first. Numbers are
// varints, keys and names are length-prefixed.
import type { ReadOnlyFile } from "../../../platform/base/index.ts";
import { encodeRecord, type RecordFileEnd, walkRecords } from "./log-records.ts";
import { keySuffixBytes } from "./table.ts";
import { encodeVarints, Varints } from "./varints.ts";

const comparatorTag = 1;
const logNumberTag = 2;
const nextFileTag = 3;
const lastSequenceTag = 4;
const compactPointerTag = 5;
const deletedFileTag = 6;
const newFileTag = 7;
const previousLogTag = 9;

export interface Manifest extends RecordFileEnd {
  /** Logs with a lower number have been converted to tables, except the one that `previousLog` names. */
  readonly logNumber: number;
  readonly previousLog: number;
  readonly nextFile: number;
  readonly lastSequence: number;
  /** The tables that belong to the database, by their numbers. */
  readonly tables: ReadonlyMap<number, ListedTable>;
}

interface ListedTable {
  readonly level: number;
  readonly firstKey: string;
  readonly lastKey: string;
  /** Its field in the edit, with one character per byte. */
  readonly field: string;
}

interface Edit {
  /** Numeric fields by tag. */
  readonly numbers: readonly (readonly [number, number])[];
  /** The numbers of the removed and the added tables. A table that moves to another level is in both lists. */
  readonly removed: readonly number[];
  readonly added: readonly (readonly [number, ListedTable])[];
}

/**
 * Reads a manifest in constant memory: releases up to 1.2 let it grow to hundreds of megabytes. Returns undefined if
 * the file is incomplete or damaged.
 * @param isThere reports whether a table exists. A table's directory entry is durable before the edit that adds it is
 * synced, so a last edit with a missing table was never synced and is dropped.
 */
export async function readManifest(
  file: ReadOnlyFile,
  isThere: (table: number) => boolean,
): Promise<Manifest | undefined> {
  const found = new Map<number, number>();
  const tables = new Map<number, ListedTable>();
  const apply = ({ numbers, removed, added }: Edit): void => {
    for (const [tag, number] of numbers) found.set(tag, number);
    for (const number of removed) tables.delete(number);
    for (const [number, table] of added) tables.set(number, table);
  };
  let last: Edit = { numbers: [], removed: [], added: [] };
  let lastStart = 0;
  // Edits are synced one at a time, so a crash can tear only the last one. A valid record after an invalid one
  // therefore means damage, and ignoring it would lose tables.
  const ending = await walkRecords(file, (data, start) => {
    const edit = readEdit(data);
    if (edit === undefined) return false;
    apply(last);
    last = edit;
    lastStart = start;
    return true;
  });
  if (ending === undefined) return undefined;
  const isLastSynced = last.added.every(([number]) => isThere(number));
  if (isLastSynced) apply(last);
  const [logNumber, nextFile, lastSequence] = [logNumberTag, nextFileTag, lastSequenceTag].map((tag) => found.get(tag));
  if (logNumber === undefined || nextFile === undefined || lastSequence === undefined) return undefined;
  const manifest = {
    ...ending,
    logNumber,
    previousLog: found.get(previousLogTag) ?? 0,
    nextFile,
    lastSequence,
    tables,
  };
  return isLastSynced ? manifest : { ...manifest, end: lastStart, hasGap: true };
}

function readEdit(edit: Buffer): Edit | undefined {
  const numbers: [number, number][] = [];
  const added: [number, ListedTable][] = [];
  const removed: number[] = [];
  const fields = new Varints(edit);
  while (fields.at < edit.length) {
    const start = fields.at;
    const tag = fields.next();
    switch (tag) {
      case comparatorTag:
        fields.skipText();
        break;
      case logNumberTag:
      case nextFileTag:
      case lastSequenceTag:
      case previousLogTag:
        numbers.push([tag, fields.next()]);
        break;
      case compactPointerTag:
        fields.next();
        fields.skipText();
        break;
      case deletedFileTag:
        fields.next();
        removed.push(fields.next());
        break;
      case newFileTag: {
        const [level, table] = [fields.next(), fields.next(), fields.next()];
        const firstKey = fields.nextText().slice(0, -keySuffixBytes);
        const lastKey = fields.nextText().slice(0, -keySuffixBytes);
        added.push([table, { level, firstKey, lastKey, field: edit.toString("latin1", start, fields.at) }]);
        break;
      }
      default:
        return undefined;
    }
  }
  return fields.at === edit.length ? { numbers, removed, added } : undefined;
}

export interface FlushedTable {
  readonly number: number;
  readonly bytes: number;
  readonly firstKey: Buffer;
  readonly lastKey: Buffer;
}

/**
 * A manifest without the history of `old`, in which tables of level 0 replace all logs. `logNumber` must be above the
 * numbers of all files. As in a new manifest of LevelDB, one edit lists the tables, and a second one completes it.
 */
export function encodeManifest(
  old: Manifest,
  tables: readonly FlushedTable[],
  { logNumber, lastSequence }: Pick<Manifest, "logNumber" | "lastSequence">,
): Buffer {
  const listing = Buffer.concat([
    encodeVarints(lastSequenceTag, lastSequence),
    ...old.tables.values().map(({ field }) => Buffer.from(field, "latin1")),
    ...tables.flatMap(({ number, bytes, firstKey, lastKey }) => [
      encodeVarints(newFileTag, 0, number, bytes, firstKey.length),
      firstKey,
      encodeVarints(lastKey.length),
      lastKey,
    ]),
  ]);
  const first = encodeRecord(listing, 0);
  const numbers = encodeVarints(logNumberTag, logNumber, previousLogTag, 0, nextFileTag, logNumber + 1);
  return Buffer.concat([first, encodeRecord(numbers, first.length)]);
}
