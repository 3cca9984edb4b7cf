// Keeps backups and recorded changes from taking the disk space that this machine's member needs.
import { readdir, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { humanBytes } from "../../platform/base/index.ts";
import type { Reporter } from "../reporter.ts";
import { type BackupDirectory, parseStem } from "./backup-directory.ts";
import { memberWalBytes } from "./limits.ts";
import { selectExpendable } from "./retention.ts";

interface SpaceRequest {
  /** The data directory of this machine's member. */
  readonly dataDir: string | undefined;
  readonly databaseBytes: number;
  readonly bytes: number;
  /** What needs the bytes, in the plural. */
  readonly what: string;
}

interface Shortage {
  readonly bytes: number;
  readonly isShared: boolean;
  readonly error: Error;
}

/** A member on the same filesystem keeps room for its WAL, and for a second database, as when it receives one. */
async function findShortage(path: string, request: SpaceRequest): Promise<Shortage | undefined> {
  const { dataDir, databaseBytes, bytes, what } = request;
  const disk = await statfs(path);
  // The device number would tell the subvolumes of one filesystem apart.
  const other = dataDir === undefined ? undefined : await statfs(dataDir).catch(() => undefined);
  const isShared = other?.type === disk.type && other.blocks === disk.blocks;
  const [free, reserved] = [disk.bavail * disk.bsize, isShared ? memberWalBytes + databaseBytes : 0];
  if (free >= bytes + reserved) return undefined;
  const needs = `${what} need ${humanBytes(bytes)}${isShared ? `, and ${humanBytes(reserved)} stay free for the member` : ""}`;
  const error = new Error(
    `${path} has ${humanBytes(free)} free, but ${needs}; free up space or choose another --directory`,
  );
  return { bytes: bytes + reserved - free, isShared, error };
}

/** @throws {Error} if the space is not free */
export async function requireSpace(path: string, request: SpaceRequest): Promise<void> {
  const shortage = await findShortage(path, request);
  if (shortage !== undefined) throw shortage.error;
}

/**
 * Like `requireSpace`. On the member's filesystem, it first removes the oldest backups if that frees enough. Otherwise
 * a retention that the disk cannot hold would end the backups.
 */
export async function makeSpace(
  directory: BackupDirectory,
  { countMin, reporter, ...request }: SpaceRequest & { readonly countMin: number; readonly reporter: Reporter },
): Promise<void> {
  const shortage = await findShortage(directory.path, request);
  if (shortage === undefined) return;
  const names = await readdir(directory.path);
  const expendable = shortage.isShared ? selectExpendable(await directory.list(), countMin) : [];
  let freedBytes = 0;
  for (const [n, backup] of expendable.entries()) {
    for (const name of names.filter((one) => parseStem(one)?.name === backup.name)) {
      freedBytes += (await stat(join(directory.path, name))).size;
    }
    if (freedBytes < shortage.bytes) continue;
    for (const old of expendable.slice(0, n + 1)) {
      await directory.remove(old);
      reporter.warn(`warning: removed ${old.name} before its time, as the member needs the disk space`);
    }
    return requireSpace(directory.path, request);
  }
  throw shortage.error;
}
