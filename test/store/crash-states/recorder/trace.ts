// The file operations of a program in order, as record-files.c writes them. Each record, in the machine's byte order:
//
//   kind u32 | bytes of names u32 | time u64 ns | inode u64 | offset u64 | length u64 | bytes of data u64 | names |
//   data
import { readFileSync } from "node:fs";
import { assert } from "../../../../src/platform/base/index.ts";

const headBytes = 48;

interface Moment {
  /** When it began: milliseconds of the clock that `monotonicMs` reads. */
  readonly atMs: number;
}

/** A change of a name. `path` is absolute. */
export type NameOperation = Moment &
  (
    | { readonly kind: "create" | "make-directory"; readonly path: string; readonly inode: number }
    | { readonly kind: "rename" | "link"; readonly from: string; readonly to: string }
    | { readonly kind: "remove"; readonly path: string }
  );

export interface WriteOperation extends Moment {
  /** A durable one returned once it was on disk: O_DSYNC. */
  readonly kind: "write" | "durable-write";
  readonly inode: number;
  readonly offset: number;
  readonly length: number;
  /** Undefined: zeros. */
  readonly bytes: Buffer | undefined;
}

/** Other operations can happen between its beginning and its end, and may or may not be included. */
export interface SyncOperation extends Moment {
  readonly kind: "sync-begins" | "sync-ends";
  readonly inode: number;
  readonly sync: number;
  /** fdatasync, which skips metadata that are not needed to read the data. */
  readonly dataOnly: boolean;
}

export type FileOperation =
  | NameOperation
  | WriteOperation
  | SyncOperation
  | (Moment & { readonly kind: "resize"; readonly inode: number; readonly length: number });

/** In the order of the numbers in record-files.c. */
const kinds = [
  "create",
  "make-directory",
  "rename",
  "link",
  "remove",
  "write",
  "durable-write",
  "resize",
  "sync-begins",
  "sync-ends",
] as const satisfies readonly FileOperation["kind"][];

/** The clock of traces, which all processes of the machine share. */
export function monotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export function readTrace(path: string): FileOperation[] {
  const trace = readFileSync(path);
  const operations: FileOperation[] = [];
  for (let at = 0; at < trace.length;) {
    const u32 = (offset: number) => trace.readUInt32LE(at + offset);
    const u64 = (offset: number) => Number(trace.readBigUInt64LE(at + offset));
    const kind = kinds[u32(0) - 1];
    assert(kind !== undefined, "the kind of a record is known");
    const namesEnd = at + headBytes + u32(4);
    const end = namesEnd + u64(40);
    const names = trace.toString("utf8", at + headBytes, namesEnd).split("\0");
    const bytes = end > namesEnd ? trace.subarray(namesEnd, end) : undefined;
    const [atMs, inode, offset, length] = [u64(8) / 1e6, u64(16), u64(24), u64(32)];
    operations.push(operationOf(kind, { atMs, inode, offset, length, names, bytes }));
    at = end;
  }
  return operations;
}

interface RecordFields extends Moment {
  readonly inode: number;
  readonly offset: number;
  readonly length: number;
  readonly names: readonly string[];
  readonly bytes: Buffer | undefined;
}

function operationOf(kind: FileOperation["kind"], fields: RecordFields): FileOperation {
  const { atMs, inode, offset, length, names, bytes } = fields;
  switch (kind) {
    case "create":
    case "make-directory":
      return { kind, atMs, path: names[0]!, inode };
    case "rename":
    case "link":
      return { kind, atMs, from: names[0]!, to: names[1]! };
    case "remove":
      return { kind, atMs, path: names[0]! };
    case "write":
    case "durable-write":
      return { kind, atMs, inode, offset, length, bytes };
    case "resize":
      return { kind, atMs, inode, length };
    case "sync-begins":
    case "sync-ends":
      return { kind, atMs, inode, sync: offset, dataOnly: length === 1 };
  }
}
