// A change file grows, but a copy never changes. So the file is copied in pieces of whole frames, whose concatenation
// is the file:
//
//   etcd-<time>-r<revision>.<first>.<from>.<to>.r<last revision>.changes
//
// <from> and <to> are positions, `<offset>-<checksum>`. A file may be continued in two ways: after a crash has cut off
// its end, or by two machines. The checksum keeps those apart, so the names alone say which pieces fit together.
import { crc32c } from "../../platform/base/index.ts";
import { decodeFrame, parseChangeFileName, type RawFrame, readBlocks } from "./change-file.ts";

export interface Piece {
  /** The name of the piece in the copy store. */
  readonly name: string;
  /** The name of the change file. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The last revision that the file has up to the end of this piece. */
  readonly revision: number;
}

const form = /^(etcd-[^.]+\.\d{16})\.(\d{10}-[0-9a-f]{8})\.(\d{10}-[0-9a-f]{8})\.r(\d{1,16})\.changes(?:\.age)?$/;
const start = formatPosition(0, 0);

function formatPosition(offset: number, checksum: number): string {
  return `${String(offset).padStart(10, "0")}-${checksum.toString(16).padStart(8, "0")}`;
}

export function parseOffset(position: string): number {
  return Number.parseInt(position, 10);
}

/** The name of the change file, if this is the name of a piece. */
export function findFileOfPiece(name: string): string | undefined {
  const stem = form.exec(name)?.[1];
  return stem && `${stem}.changes`;
}

/** Selects the names that are pieces, and groups them by change file in order of their start position. */
export function groupPieces(names: Iterable<string>): Map<string, Piece[]> {
  const pieces = [...names].sort().flatMap((name): Piece[] => {
    const [, stem, from = "", to = "", revision] = form.exec(name) ?? [];
    return from < to ? [{ name, file: `${stem}.changes`, from, to, revision: Number(revision) }] : [];
  });
  return Map.groupBy(pieces, ({ file }) => file);
}

/** Returns the pieces that can be reached from the start of the file without a gap, keyed by their end position. */
function connect(pieces: readonly Piece[]): Map<string, Piece> {
  const ends = new Map<string, Piece>();
  for (const piece of pieces) {
    if ((piece.from === start || ends.has(piece.from)) && !ends.has(piece.to)) ends.set(piece.to, piece);
  }
  return ends;
}

/** Returns the chain of pieces that reaches the highest revision, up to the piece that contains `revisionMax`. */
export function findChain(pieces: readonly Piece[], revisionMax: number): Piece[] {
  const ends = connect(pieces);
  const [last] = [...ends.values()].sort((a, b) => b.revision - a.revision || parseOffset(b.to) - parseOffset(a.to));
  const chain: Piece[] = [];
  for (let piece = last; piece !== undefined; piece = ends.get(piece.from)) chain.push(piece);
  return chain.reverse().filter((_, n) => n === 0 || chain[n - 1]!.revision < revisionMax);
}

/** Whether the pieces contain a whole file of this size. */
export function reachesSize(pieces: readonly Piece[], sizeBytes: number): boolean {
  return [...connect(pieces).keys()].some((end) => parseOffset(end) === sizeBytes);
}

/** Describes a piece with all complete frames that are not copied yet. Returns undefined if there are none. */
export async function findNextPiece(
  path: string,
  { file, copied }: { readonly file: string; readonly copied: readonly Piece[] },
): Promise<(Piece & { readonly hasChanges: boolean }) | undefined> {
  const ends = connect(copied);
  const offsets = new Set([...ends.keys()].map(parseOffset));
  let [from, end, checksum] = [start, 0, 0];
  let lastChanges: RawFrame | undefined;
  for await (const block of readBlocks(path)) {
    for (const frame of block) {
      // The checksum appears in the name, which is not encrypted. To reveal nothing about keys and values, it covers
      // only the time or ID in the first 8 bytes of each frame.
      [end, checksum] = [frame.end, crc32c(checksum, frame.body, 0, 8)];
      if (offsets.has(end) && ends.has(formatPosition(end, checksum))) from = formatPosition(end, checksum);
      if (frame.kind === "changes" || frame.kind === "late changes") lastChanges = frame;
    }
  }
  const to = formatPosition(end, checksum);
  if (to === from) return undefined;
  const last = lastChanges && decodeFrame(lastChanges);
  const revision =
    last?.kind === "changes" ? last.events.at(-1)!.kv!.modRevision : parseChangeFileName(file)!.firstRevision - 1;
  const name = file.replace(/changes$/, `${from}.${to}.r${revision}.changes`);
  return { name, file, from, to, revision, hasChanges: (lastChanges?.end ?? 0) > parseOffset(from) };
}
