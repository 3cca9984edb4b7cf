// Builds the data directory of a row from the bases that release 1.4 has written. The formats of its markers are
// repeated here, so that the rows stay as they are when the source changes.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  existsSync,
  fstatSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { crc32 } from "node:zlib";
import { overwrite } from "../../support/data-faults.ts";

/** Release 1.4.0. */
export const recordedCommit = "5e8b66cf";
export const archive = join(import.meta.dirname, "bases-1.4.0.tar.gz");

/**
 * All are of the member m1, after a clean stop.
 * - old: a single member with the keys `a` and `old`, and a WAL that reaches back to the creation of the cluster.
 * - new: `old`, continued until it has the keys `a` and `new`, in a sealed segment.
 * - rebuilt: `new` after an accepted loss, with WAL-REBUILT-4. Its WAL begins at the index of `new`'s backend.
 * - full: `old` with the key `large`, a NOSPACE alarm and QUOTA-ALARM.
 * - three: one of three members, with the keys of `old`.
 */
type Base = "old" | "new" | "rebuilt" | "full" | "three";

/** The content of a marker, given the row's directory and the time of the build. */
export type Content = string | ((context: { readonly directory: string; readonly nowMs: number }) => string);

/** Paths are relative to the row's directory, which has the data directory `data`. Sources are glob patterns. */
export type Step =
  | { readonly write: string; readonly content: Content }
  | { readonly makeDirectory: string }
  | { readonly remove: string }
  | { readonly move: string; readonly into: string }
  | { readonly rename: string; readonly to: (path: string) => string }
  /** Takes files from the `member` directory of another base. */
  | { readonly take: string; readonly from: Base; readonly into: string }
  /** Flips a bit at this offset, or in the first byte of this text. */
  | { readonly flip: string; readonly at: number | string }
  | { readonly appendGarbage: string };

export interface Recipe {
  readonly base: Base;
  readonly steps?: readonly Step[];
  /** Whether the member has `--wal-dir`. The base's WAL is then in the directory `wal`. */
  readonly hasWalDir?: boolean;
  readonly flags?: readonly string[];
}

export interface BuiltRow {
  readonly directory: string;
  readonly dataDir: string;
  /** The members of the initial cluster. */
  readonly names: readonly string[];
  /** What a start needs besides the flags of `SampleMember`. */
  readonly flags: readonly string[];
  /** The paths of the base's own WAL and backend files, after the steps. */
  readonly baseFiles: readonly string[];
}

/** The files with data in a WAL's, a snapshot's or a backend's directory, also if they are set aside. */
const dataFile = /(\.(wal|snap|seg|ldb|log)(\.damaged)?|\/CURRENT|\/MANIFEST-\d+)$/;

function crc32c(bytes: Buffer): number {
  let crc = ~0;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}

/** A line of JSON, and one with its CRC-32C in binary: a space for 0 and a tab for 1. */
export function formatMarker(content: object): string {
  const line = JSON.stringify(content);
  const bits = crc32c(Buffer.from(line)).toString(2).padStart(32, "0");
  return `${line}\n${bits.replaceAll("0", " ").replaceAll("1", "\t")}\n`;
}

/** A WAL segment is preallocated to 64 MB, and no file of a sample has data beyond its first MiB. */
function readStart(path: string): { readonly bytes: Buffer; readonly size: number } {
  const [fd, bytes] = [openSync(path, "r"), Buffer.alloc(1 << 20)];
  const found = { bytes: bytes.subarray(0, readSync(fd, bytes)), size: fstatSync(fd).size };
  closeSync(fd);
  return found;
}

export function fingerprintOf(path: string): string {
  const { bytes, size } = readStart(path);
  return `${size} ${crc32(bytes)}`;
}

/** What a power cut may leave after the last record. It could as well be a damaged entry. */
export function appendGarbage(walDir: string): void {
  const path = find(walDir, "*.wal").at(-1)!;
  const end = readStart(path).bytes.findLastIndex(Boolean) + 1;
  overwrite(path, Math.ceil(end / 8) * 8, Buffer.alloc(512, "Z"));
}

function find(directory: string, pattern: string): string[] {
  const paths = globSync(pattern, { cwd: directory }).sort();
  assert.notEqual(paths.length, 0, `${pattern} matches a file in ${directory}`);
  return paths.map((path) => join(directory, path));
}

function unpack(base: Base, directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  execFileSync("tar", ["--extract", "--no-same-owner", "--strip-components=1", "--file", archive, base], {
    cwd: directory,
  });
}

/** @returns the renames within the directory */
export function applyStep(directory: string, step: Step): (readonly [from: string, to: string])[] {
  const at = (path: string): string => join(directory, path);
  const renameAll = (paths: readonly string[], to: (path: string) => string) =>
    paths.map((path) => {
      mkdirSync(dirname(to(path)), { recursive: true, mode: 0o700 });
      renameSync(path, to(path));
      return [path, to(path)] as const;
    });
  if ("move" in step) return renameAll(find(directory, step.move), (path) => join(at(step.into), basename(path)));
  if ("rename" in step) return renameAll(find(directory, step.rename), step.to);
  if ("write" in step) {
    const { content } = step;
    const text = typeof content === "string" ? content : content({ directory, nowMs: Date.now() });
    writeFileSync(at(step.write), text, { mode: 0o600 });
  } else if ("makeDirectory" in step) {
    mkdirSync(at(step.makeDirectory), { recursive: true, mode: 0o700 });
  } else if ("remove" in step) {
    for (const path of globSync(step.remove, { cwd: directory })) rmSync(at(path), { recursive: true });
  } else if ("take" in step) {
    const source = mkdtempSync(at("base-"));
    unpack(step.from, source);
    renameAll(find(join(source, "member"), step.take), (path) => join(at(step.into), basename(path)));
    rmSync(source, { recursive: true });
  } else if ("flip" in step) {
    for (const path of find(directory, step.flip)) {
      const { bytes } = readStart(path);
      const offset: number = typeof step.at === "number" ? step.at : bytes.indexOf(step.at);
      assert.ok(offset in bytes, `${path} has ${step.at}`);
      overwrite(path, offset, Buffer.of(bytes[offset]! ^ 1));
    }
  } else {
    appendGarbage(at(step.appendGarbage));
  }
  return [];
}

export function listDataFiles(directory: string): string[] {
  return find(directory, "**").filter((path) => dataFile.test(path));
}

/** Fills an empty directory. Times in markers are relative to this call. */
export function buildRow(directory: string, { base, steps = [], hasWalDir = false, flags = [] }: Recipe): BuiltRow {
  const [dataDir, walDir] = [join(directory, "data"), join(directory, "wal")];
  unpack(base, dataDir);
  if (hasWalDir) renameSync(join(dataDir, "member/wal"), walDir);
  let baseFiles = listDataFiles(directory);
  for (const step of steps) {
    for (const [from, to] of applyStep(directory, step)) {
      baseFiles = baseFiles.map((path) => (`${path}/`.startsWith(`${from}/`) ? to + path.slice(from.length) : path));
    }
    baseFiles = baseFiles.filter((path) => existsSync(path));
  }
  const names = base === "three" ? ["m1", "m2", "m3"] : ["m1"];
  return { directory, dataDir, names, baseFiles, flags: [...(hasWalDir ? [`--wal-dir=${walDir}`] : []), ...flags] };
}
