import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { ProcessTree } from "../../admin/process-tree.ts";
import { runChild } from "../../admin/run-child.ts";
import {
  type Client,
  defaultTtlSeconds,
  Election,
  Mutex,
  openSession,
  type Session,
  SessionExpired,
  watchOwnership,
} from "../../client/core/index.ts";
import { ClientError } from "../../client/light/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  interruption,
} from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type StreamingConnection, withClient } from "./connection.ts";
import { rangeFields, rangeLines } from "./kv.ts";
import { logWarning } from "./log-line.ts";
import { type Output, printResponse } from "./print.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeRequest, RangeResponse } = etcdserverpb;

export async function lock(invocation: CliInvocation): Promise<void> {
  const { io, args, flags } = invocation;
  const [name, program, ...programArgs] = args;
  if (name === undefined) {
    const text = "lock takes a lock name argument and an optional command to execute";
    throw badArguments(text);
  }
  await withClient(invocation, async ({ client, output }) => {
    const interrupted = interruption(io);
    const ttlSeconds = flags.number("ttl");
    if (ttlSeconds <= 0) warnOfTtl(io);
    const session = await openSession(client, { ttlSeconds, signal: interrupted });
    const mutex = new Mutex(session, name);
    await mutex.lock({ signal: interrupted }).catch(failIfExpired);
    if (program !== undefined) {
      const end = await runLocked([program, ...programArgs], { session, mutex, io });
      await mutex.unlock(releaseLimit(session)).catch((error: unknown) => {
        if (end.kind === "succeeded") throw error;
      });
      if (end.kind === "failed") throw new CliError(end.exitCode, end.text);
      if (end.kind === "not started") throw new CliError(exitCodes.error, end.text);
      return;
    }
    const owner = await readOwner(client, mutex.key, interrupted);
    if (owner.kvs.length === 0) throw new CliError(exitCodes.error, "lock lost on init");
    printOwner(output, owner);
    await untilInterrupted(interrupted, { session, key: mutex.key, sentence: "session expired" });
    await mutex.unlock(releaseLimit(session));
  });
}

/** The command gets SIGTERM when a twentieth of the TTL is left, but no earlier than this. */
const stopMarginMsMax = 5_000;
/** SIGKILL follows when this part of the margin is left, which allows for a late timer. */
const reserveShare = 0.2;

/** @throws {CliError} if the lock is lost, once the command and its descendants are stopped */
async function runLocked(
  command: readonly [string, ...string[]],
  { session, mutex, io }: { readonly session: Session; readonly mutex: Mutex; readonly io: CliIo },
): ReturnType<typeof runChild> {
  const marginMs = Math.min((session.ttlSeconds * 1_000) / 20, stopMarginMsMax);
  const finished = new AbortController();
  const lost = watchOwnership(session, { key: mutex.key, marginMs, signal: finished.signal });
  const env = { ...io.env, ETCD_LOCK_KEY: mutex.key, ETCD_LOCK_REV: String(mutex.header?.revision ?? 0) };
  let tree: ProcessTree | undefined;
  const onSpawn = (child: ChildProcess): void => {
    tree = new ProcessTree(child, `ETCD_LOCK_KEY=${mutex.key}`);
  };
  try {
    if (lost.aborted) throw new CliError(exitCodes.error, "session expired");
    const running = runChild(command, env, { onSpawn });
    const end = await Promise.race([running, once(lost, "abort").then(() => undefined)]);
    if (end !== undefined && session.leftMs() > 0) return end;
    tree!.terminate();
    await pause(Math.max(0, Math.min(marginMs, session.leftMs()) - marginMs * reserveShare));
    tree!.kill();
    await running;
    throw new CliError(exitCodes.error, "session expired: the lock was lost, so the command was stopped");
  } finally {
    finished.abort();
  }
}

function failIfExpired(error: unknown): never {
  throw error instanceof SessionExpired ? new CliError(exitCodes.error, error.message, { cause: error }) : error;
}

/** A lease that could not be renewed for its TTL expires, which releases the ownership too. */
function releaseLimit({ ttlSeconds }: Session): { readonly timeoutMs: number } {
  return { timeoutMs: ttlSeconds * 1_000 };
}

/** Warns that the client library's default TTL is used instead. The message is that of upstream etcdctl 3.5. */
function warnOfTtl(io: CliIo): void {
  const text = "WithTTL(): TTL should be > 0, preserving current TTL";
  const fields = { logger: "etcd-client", "current-session-ttl": defaultTtlSeconds };
  logWarning(io, text, fields);
}

export async function elect(invocation: CliInvocation): Promise<void> {
  const { io, args, flags } = invocation;
  const [name, proposal, ...others] = args;
  if (name === undefined || others.length > 0) {
    throw badArguments("elect takes one election name argument and an optional proposal argument");
  }
  const isListener = flags.bool("listen");
  if (proposal === undefined && !isListener) {
    throw badArguments("no proposal argument but -l not set");
  }
  if (proposal !== undefined && isListener) {
    throw badArguments("proposal given but -l is set");
  }
  await withClient(invocation, async (connection) => {
    const interrupted = interruption(io);
    if (proposal === undefined) await observe(connection, { name, interrupted });
    else await campaign(connection, { name, proposal, interrupted });
  });
}

interface Observation {
  readonly name: string;
  readonly interrupted: AbortSignal;
}

/** Prints the leader until it is interrupted. */
async function observe({ client, output }: StreamingConnection, { name, interrupted }: Observation): Promise<void> {
  const election = new Election(await openSession(client, { signal: interrupted }), name);
  try {
    for await (const response of election.observe({ signal: interrupted })) {
      printOwner(output, response);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
  }
  if (!interrupted.aborted) throw new CliError(exitCodes.error, "elect: observer lost");
}

interface Candidacy extends Observation {
  readonly proposal: string;
}

/** Campaigns in the election, and stays its leader until the command is interrupted. */
async function campaign(
  { client, output }: StreamingConnection,
  { name, proposal, interrupted }: Candidacy,
): Promise<void> {
  const session = await openSession(client, { signal: interrupted });
  const election = new Election(session, name);
  await election.campaign(Buffer.from(proposal), { signal: interrupted }).catch(failIfExpired);
  printOwner(output, await readOwner(client, election.key, interrupted));
  await untilInterrupted(interrupted, { session, key: election.key, sentence: "elect: session expired" });
  await election.resign(releaseLimit(session));
}

/** Prints an owner's key like `get`. */
function printOwner(output: Output, message: etcdserverpb.RangeResponse): void {
  printResponse(output, {
    codec: RangeResponse,
    message,
    simple: (text) => rangeLines(text, message, output),
    fields: (text) => rangeFields(text, message),
  });
}

/** @throws {ClientError} */
function readOwner(client: Client, key: string, signal: AbortSignal): Promise<etcdserverpb.RangeResponse> {
  return client.unary(Range, RangeRequest.create({ key: Buffer.from(key) }), { signal, outlastsOutages: true });
}

/** Resolves when the program is interrupted. @throws {CliError} if the session or its key is lost first */
function untilInterrupted(
  interrupted: AbortSignal,
  { session, key, sentence }: { session: Session; key: string; sentence: string },
): Promise<void> {
  const finished = new AbortController();
  const lost = watchOwnership(session, { key, marginMs: 0, signal: finished.signal });
  return new Promise<void>((resolve, reject) => {
    const fail = () => reject(new CliError(exitCodes.error, sentence));
    if (interrupted.aborted) resolve();
    if (lost.aborted) fail();
    interrupted.addEventListener("abort", () => resolve(), { once: true });
    lost.addEventListener("abort", fail, { once: true });
  }).finally(() => finished.abort());
}
