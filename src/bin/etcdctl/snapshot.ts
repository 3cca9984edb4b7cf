import { createHash } from "node:crypto";
import { type FileHandle, open, rename, rm, stat } from "node:fs/promises";
import { ClientError } from "../../client/light/index.ts";
import { humanBytes } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  interruption,
  ProgressLine,
  QuietExit,
} from "../../platform/cli/index.ts";
import { type Account, actAs, findOwnerOfName, hostDisk, makeNamesDurable } from "../../platform/host/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { snapshotRestore, snapshotStatus } from "../etcdutl/index.ts";
import { fromAdminError } from "./admin-adapter.ts";
import { asCliError, prepare, type StreamingConnection, withClient } from "./connection.ts";
import { logInfo } from "./log-line.ts";

export async function saveSnapshot(invocation: CliInvocation): Promise<void> {
  const [path, ...others] = invocation.args;
  if (path === undefined || others.length > 0) {
    throw badArguments("snapshot save expects one argument");
  }
  try {
    await withClient(invocation, (connection) => save(path, invocation, connection));
  } catch (error) {
    throw asFailedSave(fromAdminError(error));
  }
}

/** Any failure of a server or disk, including a refused user, has one exit code here. */
function asFailedSave(error: unknown): unknown {
  const exitCode = exitCodes.interrupted;
  if (error instanceof CliError) {
    return error.cause instanceof ClientError ? asCliError(error.cause, { exitCode }) : error;
  }
  if (error instanceof QuietExit) return error;
  return new CliError(exitCode, (error as Error).message, { cause: error });
}

async function save(
  path: string,
  { io, flags }: CliInvocation,
  { client, options }: StreamingConnection,
): Promise<void> {
  const [endpoint, ...others] = client.endpoints;
  if (endpoint === undefined || others.length > 0) {
    const all = client.endpoints.join(" ");
    throw new Error(`snapshot must be requested to one selected node, not multiple [${all}]`);
  }
  const begunMs = io.nowMs();
  // A snapshot may take long: only an explicit limit applies.
  const limit = flags.isGiven("command-timeout") ? options : {};
  const responses = client.snapshot({ ...limit, signal: interruption(io) });
  const bytes = await saveWithSum(path, watched(responses, io, endpoint), {
    onOpened: (partPath) => logInfo(io, "created temporary db file", { path: partPath }),
  });
  logInfo(io, "fetched snapshot", { endpoint, size: humanBytes(bytes), took: agoText(io.nowMs() - begunMs) });
  logInfo(io, "saved", { path });
  io.stdout.write(`Snapshot saved at ${path}\n`);
}

/** The chunks, with a progress line on a terminal. */
async function* watched(
  responses: AsyncIterable<etcdserverpb.SnapshotResponse>,
  io: CliIo,
  endpoint: string,
): AsyncGenerator<Buffer> {
  const progress = new ProgressLine(io);
  const begunMs = io.nowMs();
  let bytes = 0;
  try {
    for await (const { blob, remainingBytes } of responses) {
      if (bytes === 0) {
        logInfo(io, "opened snapshot stream; downloading", { logger: "client" });
        logInfo(io, "fetching snapshot", { endpoint });
      }
      bytes += blob.length;
      const total = bytes + Number(remainingBytes);
      const rate = bytes / ((io.nowMs() - begunMs) / 1_000 || 1);
      progress.show(() => `${humanBytes(bytes)} of ${humanBytes(total)}, ${humanBytes(Math.round(rate))}/s`);
      yield blob;
    }
  } finally {
    progress.clear();
  }
  logInfo(io, "completed snapshot read; closing", { logger: "client" });
}

const secondMs = 1_000;
const units = [
  ["hour", 3_600 * secondMs],
  ["minute", 60 * secondMs],
  ["second", secondMs],
] as const;

/** Formats a past time like go-humanize. */
function agoText(elapsedMs: number): string {
  for (const [name, ms] of units) {
    const count = Math.floor(elapsedMs / ms);
    if (count > 0) return `${count} ${name}${count === 1 ? "" : "s"} ago`;
  }
  return "now";
}

export async function restoreSnapshot(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  invocation.io.stderr.write("Deprecated: Use `etcdutl snapshot restore` instead.\n\n");
  const tool = await snapshotRestore.load?.();
  await tool?.(invocation);
}

export async function showSnapshotStatus(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  invocation.io.stderr.write("Deprecated: Use `etcdutl snapshot status` instead.\n\n");
  const tool = await snapshotStatus.load?.();
  await tool?.(invocation);
}

// A snapshot file is the store of a member followed by 32 bytes, the SHA-256 of the store (etcd: client/v3/snapshot).
// It gets its name only when it is complete, checked and durable.

const sumBytes = 32;
/** The size of the store is a multiple of this, the smallest sector of a disk. */
const sectorBytes = 512;
/** Owner only: a snapshot contains all secrets of the cluster. */
const fileMode = 0o600;

interface SaveOptions {
  onOpened(partPath: string): void;
  /** The account that root writes the file as. */
  readonly owner?: Account | undefined;
}

/**
 * Writes the chunks and returns their total size. If it fails, the file of that name is unchanged or absent.
 * @throws {Error}
 */
export async function saveWithSum(
  path: string,
  pieces: AsyncIterable<Buffer>,
  { onOpened, owner }: SaveOptions,
): Promise<number> {
  const partPath = `${path}.part`;
  // Not throughout: the connection may need a key that only root can read.
  const account = owner ?? (await findOwnerOfName(path));
  const file = await actAs(account, () => openPart(partPath));
  try {
    // The snapshot stays root's, as with upstream's etcdctl, where the file system allows that.
    if (account !== undefined && owner === undefined) await file.chown(0, 0).catch(() => undefined);
    onOpened(partPath);
    const bytes = await writeChecked(file, pieces);
    await file.sync();
    if (!(await isOwn(file, partPath))) throw new Error(`another process saves to ${partPath} too`);
    await actAs(account, () => rename(partPath, path)).catch((error: unknown) => {
      const text = `could not rename ${partPath} to ${path} (${reasonOf(error)})`;
      throw new Error(text, { cause: error });
    });
    await makeNamesDurable(hostDisk(), path);
    return bytes;
  } finally {
    if (await isOwn(file, partPath)) await actAs(account, () => rm(partPath, { force: true }));
    await file.close();
  }
}

/** Opens a new file in place of an existing one: two processes that write to one file would mix their data. */
async function openPart(partPath: string): Promise<FileHandle> {
  try {
    await rm(partPath, { force: true });
    return await open(partPath, "wx", fileMode);
  } catch (error) {
    const text = `could not open ${partPath} (open ${partPath}: ${reasonOf(error)})`;
    throw new Error(text, { cause: error });
  }
}

/** Whether the name still refers to the open file. */
async function isOwn(file: FileHandle, path: string): Promise<boolean> {
  const [own, named] = [await file.stat(), await stat(path).catch(() => undefined)];
  return named !== undefined && named.ino === own.ino && named.dev === own.dev;
}

/** @throws {Error} if the checksum at the end is missing or wrong */
async function writeChecked(file: FileHandle, pieces: AsyncIterable<Buffer>): Promise<number> {
  const hash = createHash("sha256");
  let bytes = 0;
  /** The last bytes received, which may be the checksum. */
  let tail = Buffer.alloc(0);
  for await (const piece of pieces) {
    await writeAll(file, piece);
    bytes += piece.length;
    const known = Buffer.concat([tail, piece]);
    const end = Math.max(0, known.length - sumBytes);
    hash.update(known.subarray(0, end));
    tail = known.subarray(end);
  }
  if (bytes % sectorBytes !== sumBytes) {
    throw new Error(`sha256 checksum not found [bytes: ${bytes}]`);
  }
  const sum = hash.digest();
  if (!sum.equals(tail)) {
    const [expected, got] = [tail, sum].map((value) => value.toString("hex"));
    throw new Error(`expected sha256 ${expected}, got ${got}: the snapshot was damaged on its way`);
  }
  return bytes;
}

async function writeAll(file: FileHandle, bytes: Buffer): Promise<void> {
  for (let at = 0; at < bytes.length; ) {
    at += (await file.write(bytes, at)).bytesWritten;
  }
}

/** The C library's message, which Go's errors end in too: Node's are `ENOSPC: no space left on device, write`. */
function reasonOf(error: unknown): string {
  return (error as Error).message.replace(/^E[A-Z0-9]+: /, "").replace(/, \w+( '.*')?$/, "");
}
