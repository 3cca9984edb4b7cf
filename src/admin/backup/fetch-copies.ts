// Downloads the copies of one series that a restore needs, unless an earlier one has left them in the directory.

import { createReadStream } from "node:fs";
import { mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { errorMessage } from "../../platform/base/index.ts";
import { type Account, actAs, hostDisk, makeNamesDurable, pathExists, replaceFile } from "../../platform/host/index.ts";
import { type Backup, handOverBackups, listMarkers, parseBackups, prepareBackupDirectory } from "./backup-directory.ts";
import { backupStem, type ChangeFileName, parseChangeFileName } from "./change-file.ts";
import { findChain, findFileOfPiece, groupPieces, type Piece, parseOffset } from "./change-pieces.ts";
import type { Copy, CopyStore } from "./copy-store.ts";
import { type Decryption, encryptedSuffix, withoutEncryptedSuffix } from "./encryption.ts";
import { findBases, findEnd, findRivals, showsRivals, splitAtRecentRestore, splitHistories } from "./histories.ts";
import { downloadsMax } from "./limits.ts";
import { listCopies, toStem } from "./list-copies.ts";
import { type ChosenPoint, choosePoint, findBase, type RestoreTarget } from "./recorded.ts";
import { coversTime, selectTimeWindow } from "./revision-at-time.ts";

interface FetchOptions {
  readonly directory: string;
  readonly store: CopyStore;
  /** The result of `listForRestore`. */
  readonly copies: readonly Copy[];
  /** If this is undefined, encrypted copies are skipped. */
  readonly decryption?: Decryption | undefined;
}

interface Fetched {
  /** The names of the local files that were written. */
  readonly names: string[];
  /** The names of encrypted copies that are needed, and missing locally. */
  readonly skipped: string[];
  /** The names of needed pieces that cannot be used because an earlier piece is missing. */
  readonly disconnected: string[];
}

interface Fetch extends FetchOptions {
  readonly owner: Account | undefined;
  readonly byName: ReadonlyMap<string, Copy>;
  readonly fetched: Fetched;
}

/** Lists the copies from the newest backup back to the target, with all pieces of the changes that lead to it. */
export async function listForRestore(
  target: RestoreTarget,
  { store, directory }: Pick<FetchOptions, "store" | "directory">,
): Promise<Copy[]> {
  const isEnough = (names: readonly string[]): boolean => {
    const files = listFiles(names);
    const backups = parseBackups(files);
    const base = findBase(backups, target);
    if (base === undefined || !showsRivals(backups, base)) return false;
    if (target.kind === "revision") return splitHistories(backups).at(-1)!.at(-1)!.revision <= target.revision;
    return target.kind === "latest" || coversTime(files, target.atMs);
  };
  const copies = await listCopies(store, { isEnough });
  const needed = await selectChangeFiles(listFiles(copies.map(({ name }) => name)), { target, directory });
  const stems = new Set(needed.map(({ backup }) => backup));
  const pieces = stems.size === 0 ? [] : await listCopies(store, { stems });
  // A backup that was copied between the two listings is left out, as its pieces are not listed.
  return copies.concat(pieces.filter(({ name }) => stems.has(toStem(name))));
}

/** The names of the files that these copies are from. */
function listFiles(names: readonly string[]): string[] {
  return [...new Set(names.map((name) => findFileOfPiece(name) ?? withoutEncryptedSuffix(name)))];
}

/**
 * Downloads the change files first, and then the snapshot. The changes determine which snapshot is needed, and an
 * interrupted download must not leave a snapshot that seems to be the latest state because its changes are missing.
 * @returns what was fetched, and the restore point or the error of choosing it. `chosen` is valid only if no copy was
 *   skipped.
 * @throws {Error} if a download fails
 */
export async function fetchForRestore(
  target: RestoreTarget,
  options: FetchOptions,
): Promise<Fetched & { readonly chosen: ChosenPoint | Error }> {
  const { directory, copies } = options;
  const owner = await prepareBackupDirectory(directory);
  const byName = new Map(copies.map((copy) => [copy.name, copy]));
  const fetch: Fetch = { ...options, owner, byName, fetched: { names: [], skipped: [], disconnected: [] } };
  const pieces = groupPieces(byName.keys());
  const elsewhere = listFiles([...byName.keys()]);
  const revisionMax = target.kind === "revision" ? target.revision : Number.POSITIVE_INFINITY;
  for (const file of await selectChangeFiles(elsewhere, { target, directory })) {
    // Release 1.0 copied whole files instead of pieces, so both forms are tried.
    await fetchWhole(file.name, fetch);
    await fetchPieces(file.name, { ...fetch, pieces: pieces.get(file.name) ?? [], revisionMax });
  }
  const chosen = await choosePoint(directory, target, { elsewhere }).catch((error: Error) => error);
  if (!(chosen instanceof Error)) await fetchBackup(chosen.backup, fetch);
  if (owner === undefined) await handOverBackups(directory);
  return { ...fetch.fetched, chosen };
}

async function selectChangeFiles(
  elsewhere: readonly string[],
  { target, directory }: { readonly target: RestoreTarget; readonly directory: string },
): Promise<ChangeFileName[]> {
  const own = (await pathExists(directory)) ? await readdir(directory) : [];
  return elsewhere
    .toSorted()
    .flatMap((name) => parseChangeFileName(name) ?? [])
    .filter(selectNeeded([...elsewhere, ...own], target))
    .filter(({ firstRevision }) => target.kind !== "revision" || firstRevision <= target.revision);
}

function selectNeeded(names: readonly string[], target: RestoreTarget): (file: ChangeFileName) => boolean {
  const backups = parseBackups(names);
  const stems = target.kind === "time" ? selectTimeWindow(names, target.atMs) : new Set();
  const spans = listBases(backups, target).map((base) => ({ from: backupStem(base.name), to: findEnd(backups, base) }));
  return ({ backup }) =>
    stems.has(backup) || spans.some(({ from, to }) => backup >= from && (to === undefined || backup < to));
}

/** The backups whose changes are read. Those of rivals show how far each history goes. */
function listBases(backups: readonly Backup[], target: RestoreTarget): Backup[] {
  if (target.kind === "revision") return findBases(backups, target.revision);
  if (target.kind === "latest") {
    return [...findRivals(backups), ...(splitAtRecentRestore(backups) ?? [])].map((history) => history[0]!);
  }
  const rivals = findRivals(backups.filter(({ takenAtMs }) => takenAtMs <= target.atMs));
  return rivals.length > 1 ? rivals.map((history) => history[0]!) : [];
}

async function fetchBackup(backup: Backup, fetch: Fetch): Promise<void> {
  const { directory, owner } = fetch;
  if (await pathExists(join(directory, backup.name))) return;
  for (const marker of listMarkers(backup)) {
    await actAs(owner, () => replaceFile(join(directory, marker), "", { mode: 0o600 }));
  }
  await fetchWhole(backup.name, fetch);
}

async function fetchWhole(name: string, fetch: Fetch): Promise<void> {
  for (const copy of [name, name + encryptedSuffix].flatMap((candidate) => fetch.byName.get(candidate) ?? [])) {
    const ownBytes = await readSize(name, fetch);
    // An existing snapshot is always complete. An existing change file is fetched only if its copy is larger.
    if (ownBytes >= (name.endsWith(".db") ? 0 : (copy.sizeBytes ?? Number.POSITIVE_INFINITY))) continue;
    if (isReadable(copy, fetch))
      await install(name, { ...fetch, write: (scratch) => download(copy.name, { ...fetch, scratch }) });
    else if (ownBytes < 0) fetch.fetched.skipped.push(copy.name);
  }
}

async function fetchPieces(
  name: string,
  fetch: Fetch & { pieces: readonly Piece[]; revisionMax: number },
): Promise<void> {
  const { pieces, revisionMax, fetched, owner } = fetch;
  const chain = findChain(
    pieces.filter((piece) => isReadable(piece, fetch)),
    revisionMax,
  );
  const last = chain.at(-1);
  const write = async (scratch: string): Promise<string> => {
    const path = join(scratch, name);
    await actAs(owner, () => writeFile(path, "", { mode: 0o600 }));
    for await (const part of downloadChain(chain, { ...fetch, scratch })) {
      await actAs(owner, () => writeFile(path, createReadStream(part), { flag: "a" }).then(() => rm(part)));
    }
    await actAs(owner, () => writeFile(path, "", { flag: "a", flush: true }));
    return path;
  };
  if (last !== undefined && parseOffset(last.to) > (await readSize(name, fetch)))
    await install(name, { ...fetch, write });
  const [reached, ownBytes] = [last?.revision ?? 0, await readSize(name, fetch)];
  const unused = pieces.find(({ revision, to }) => revision > reached && parseOffset(to) > ownBytes);
  if (unused === undefined || reached >= revisionMax) return;
  (isReadable(unused, fetch) ? fetched.disconnected : fetched.skipped).push(unused.name);
}

/** Yields the paths of the pieces in order. */
async function* downloadChain(chain: readonly Piece[], fetch: Fetch & { scratch: string }): AsyncGenerator<string> {
  const downloadPiece = async ({ name, from, to }: Piece): Promise<string> => {
    const path = await download(name, fetch);
    if ((await stat(path)).size === parseOffset(to) - parseOffset(from)) return path;
    throw new Error(`${name} in ${fetch.store.place} is incomplete`);
  };
  const count = fetch.store.isConcurrent ? downloadsMax : 1;
  for (let at = 0; at < chain.length; at += count) {
    for (const [n, result] of (await Promise.allSettled(chain.slice(at, at + count).map(downloadPiece))).entries()) {
      if (result.status === "rejected") {
        const revision = chain[at + n - 1]?.revision ?? parseChangeFileName(chain[0]!.file)!.firstRevision - 1;
        throw new Error(`${errorMessage(result.reason)}; --revision ${revision} does not need this copy`, {
          cause: result.reason,
        });
      }
      yield result.value;
    }
  }
}

function isReadable({ name }: { readonly name: string }, { decryption }: Fetch): boolean {
  return decryption !== undefined || !name.endsWith(encryptedSuffix);
}

/** Returns the size of the local file, or -1 if it is missing. */
async function readSize(name: string, { directory }: Fetch): Promise<number> {
  const path = join(directory, name);
  return (await pathExists(path)) ? (await stat(path)).size : -1;
}

/** @returns the path of the decrypted file */
async function download(
  name: string,
  { store, decryption, owner, scratch }: Fetch & { scratch: string },
): Promise<string> {
  const [from, to] = [join(scratch, name), join(scratch, withoutEncryptedSuffix(name))];
  await store.get(name, from);
  if (from !== to) await actAs(owner, () => decryption!.decryptFile(name, { from, to }).then(() => rm(from)));
  return to;
}

/** Replaces the local file with the one that `write` returns, if that is longer. */
async function install(name: string, fetch: Fetch & { write(scratch: string): Promise<string> }): Promise<void> {
  const { directory, owner, fetched } = fetch;
  const scratch = join(directory, `.${name}.partial`);
  const discard = (): Promise<void> => actAs(owner, () => rm(scratch, { recursive: true, force: true }));
  await discard();
  try {
    await actAs(owner, () => mkdir(scratch, { mode: 0o700 }));
    const path = await fetch.write(scratch);
    if ((await stat(path)).size <= (await readSize(name, fetch))) return;
    await actAs(owner, () => rename(path, join(directory, name)));
  } finally {
    await discard();
  }
  await makeNamesDurable(hostDisk(), join(directory, name));
  if (!fetched.names.includes(name)) fetched.names.push(name);
}
