// Reads a manifest of LevelDB: each record is an edit, each edit a list of fields, each with its tag first. Numbers are
// varints, keys and names are length-prefixed.
import { hasRecordsAfter, readRecords } from "./log-records.ts";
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

export interface Manifest {
  /** Logs with a lower number have been converted to tables, except the one that `previousLog` names. */
  readonly logNumber: number;
  readonly previousLog: number;
  readonly nextFile: number;
  readonly lastSequence: number;
  /** The numbers of the tables that belong to the database, with their first keys. */
  readonly tables: ReadonlyMap<number, string>;
  /** Length of the valid edits. What follows was being written when power failed. */
  readonly end: number;
}

interface Edit {
  /** Numeric fields by tag. */
  readonly numbers: ReadonlyMap<number, number>;
  /** The numbers of the removed and the added tables. A table that moves to another level is in both lists. */
  readonly removed: readonly number[];
  readonly added: ReadonlyMap<number, string>;
  readonly end: number;
}

/**
 * Parses a manifest. Returns undefined if the file is incomplete or damaged.
 * @param isThere reports whether a table exists. A table's directory entry is durable before the edit that adds it is
 * synced, so a last edit with a missing table was never synced and is dropped.
 */
export function readManifest(file: Buffer, isThere: (table: number) => boolean): Manifest | undefined {
  const edits: Edit[] = [];
  for (const { data, end } of readRecords(file)) {
    const edit = readEdit(data);
    if (edit === undefined) return undefined;
    edits.push({ ...edit, end });
  }
  // Edits are synced one at a time, so a crash can tear only the last one. A valid record after an invalid one
  // therefore means damage, and ignoring it would lose tables.
  if (hasRecordsAfter(file, edits.at(-1)?.end ?? 0)) return undefined;
  if (edits.at(-1)?.added.keys().every(isThere) === false) edits.pop();
  const found = new Map(edits.flatMap(({ numbers }) => [...numbers]));
  const [logNumber, nextFile, lastSequence] = [logNumberTag, nextFileTag, lastSequenceTag].map((tag) => found.get(tag));
  if (logNumber === undefined || nextFile === undefined || lastSequence === undefined) return undefined;
  const tables = new Map<number, string>();
  for (const { removed, added } of edits) {
    for (const table of removed) tables.delete(table);
    for (const [table, firstKey] of added) tables.set(table, firstKey);
  }
  return {
    logNumber,
    previousLog: found.get(previousLogTag) ?? 0,
    nextFile,
    lastSequence,
    tables,
    end: edits.at(-1)!.end,
  };
}

function readEdit(edit: Buffer): Omit<Edit, "end"> | undefined {
  const numbers = new Map<number, number>();
  const added = new Map<number, string>();
  const removed: number[] = [];
  const fields = new Varints(edit);
  while (fields.at < edit.length) {
    const tag = fields.next();
    switch (tag) {
      case comparatorTag:
        fields.skipText();
        break;
      case logNumberTag:
      case nextFileTag:
      case lastSequenceTag:
      case previousLogTag:
        numbers.set(tag, fields.next());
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
        const [, table] = [fields.next(), fields.next(), fields.next()];
        added.set(table, fields.nextText().slice(0, -keySuffixBytes));
        fields.skipText();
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

/** An edit that replaces all logs by tables of level 0. `logNumber` must be above the numbers of all files. */
export function encodeFlush(
  tables: readonly FlushedTable[],
  { logNumber, lastSequence }: Pick<Manifest, "logNumber" | "lastSequence">,
): Buffer {
  return Buffer.concat([
    encodeVarints(logNumberTag, logNumber, previousLogTag, 0, nextFileTag, logNumber + 1),
    encodeVarints(lastSequenceTag, lastSequence),
    ...tables.flatMap(({ number, bytes, firstKey, lastKey }) => [
      encodeVarints(newFileTag, 0, number, bytes, firstKey.length),
      firstKey,
      encodeVarints(lastKey.length),
      lastKey,
    ]),
  ]);
}
