import { saveSnapshotFile } from "../../admin/snapshot-file.ts";
import { ClientError } from "../../client/light/index.ts";
import { errorMessage, humanBytes } from "../../platform/base/index.ts";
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

/** Any failure of a server or disk, including failed authentication, has the same exit code here. */
function asFailedSave(error: unknown): unknown {
  const exitCode = exitCodes.interrupted;
  if (error instanceof CliError) {
    return error.cause instanceof ClientError ? asCliError(error.cause, { exitCode }) : error;
  }
  if (error instanceof QuietExit) return error;
  return new CliError(exitCode, errorMessage(error), { cause: error });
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
  // A snapshot may take a long time, so `--command-timeout` applies only if it is given explicitly.
  const limit = flags.isGiven("command-timeout") ? options : {};
  const responses = client.snapshot({ ...limit, signal: interruption(io) });
  const bytes = await saveSnapshotFile(path, watched(responses, io, endpoint), {
    onOpened: (partPath) => logInfo(io, "created temporary db file", { path: partPath }),
  });
  logInfo(io, "fetched snapshot", { endpoint, size: humanBytes(bytes), took: formatAgo(io.nowMs() - begunMs) });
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
function formatAgo(elapsedMs: number): string {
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
