import { createReadStream } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { type Client, WatchCanceled } from "../../client/core/index.ts";
import type { CallOptions } from "../../client/light/index.ts";
import {
  asciiTable,
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  unsupported,
} from "../../platform/cli/index.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { withClient } from "./connection.ts";
import type { Output } from "./print.ts";

const { Range } = services["etcdserverpb.KV"];
const { RangeRequest } = etcdserverpb;

/**
 * Servers before 3.4.25 and 3.5.8 answer a progress request before a new watch has caught up, which takes up to 100 ms.
 */
const catchUpMs = 200;

interface KeyChange extends Change {
  /** Size of the value. */
  readonly bytes: number;
}

/** Lists the revisions of a key that no compaction has removed, with their writers. */
export async function history(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const [key, ...others] = args;
  if (key === undefined || others.length > 0) {
    throw badArguments("history command needs one argument as key");
  }
  await withClient(invocation, async ({ client, output, options }) => {
    if (!["simple", "table", "json"].includes(output.format)) throw unsupported(output.format);
    const changes = await changesOf({ client, options }, Buffer.from(key));
    const writers = new Writers(changes);
    for (const path of flags.list("audit-log")) await readLines(path, { io, writers });
    print(output, changes, writers);
  });
}

interface Asking {
  readonly client: Client;
  readonly options: CallOptions;
}

/** The revisions of a key that no compaction has removed, in order. */
export async function changesOf({ client, options }: Asking, key: Buffer): Promise<KeyChange[]> {
  const at = async (revision: number) => {
    const request = RangeRequest.create({ key, revision: BigInt(revision) });
    const { kvs, header } = await client.unary(Range, request, options);
    return { pair: kvs[0], revision: header?.revision ?? 0 };
  };
  const now = await at(0);
  const end = { revision: now.revision, last: now.pair?.modRevision };
  try {
    return await changesFrom(client, { key, startRevision: 1 }, end);
  } catch (error) {
    const compacted = error instanceof WatchCanceled ? error.answer.compactRevision : 0;
    if (compacted === 0) throw error;
    const { pair } = await at(compacted);
    const later = await changesFrom(client, { key, startRevision: compacted }, end);
    const isListed = pair === undefined || pair.modRevision >= compacted;
    return isListed ? later : [changeOf(pair, "PUT"), ...later];
  }
}

interface End {
  /** Later changes are ignored. */
  readonly revision: number;
  /** Revision of the last put; undefined if the key does not exist. */
  readonly last: number | undefined;
}

async function changesFrom(
  client: Client,
  range: { readonly key: Buffer; readonly startRevision: number },
  end: End,
): Promise<KeyChange[]> {
  const changes: KeyChange[] = [];
  if ((end.last ?? end.revision) < range.startRevision) return changes;
  let quietResponses = 0;
  if (end.last === undefined) client.requestProgress();
  for await (const { events } of client.watch(range)) {
    quietResponses = events.length === 0 ? quietResponses + 1 : 0;
    for (const { type, kv } of events) {
      const change = changeOf(kv!, type === mvccpb.EventType.DELETE ? "DELETE" : "PUT");
      if (change.revision <= end.revision) changes.push(change);
      if (change.revision >= (end.last ?? end.revision)) return changes;
    }
    if (end.last !== undefined) continue;
    if (quietResponses === 2) return changes;
    if (events.length > 0) continue;
    await pause(catchUpMs);
    client.requestProgress();
  }
  return changes;
}

function changeOf({ modRevision, value }: mvccpb.KeyValue, type: Change["type"]): KeyChange {
  return { revision: modRevision, type, bytes: value.length };
}

/** @throws {CliError} */
async function readLines(
  path: string,
  { io, writers }: { readonly io: CliIo; readonly writers: Writers },
): Promise<void> {
  if (path === "-") {
    for (;;) {
      const line = await io.stdin.readLine();
      if (line === undefined) return;
      writers.read(line);
    }
  }
  try {
    await writers.readFile(path);
  } catch (error) {
    const text = `cannot read --audit-log: ${(error as Error).message}`;
    throw new CliError(exitCodes.error, text, { cause: error });
  }
}

function print({ format, text }: Output, changes: readonly KeyChange[], writers: Writers): void {
  if (format === "json") {
    const rows = changes.map((change) => ({ ...change, ...factsOf(writers.of(change)) }));
    text.line(JSON.stringify(rows));
  } else {
    const rows = changes.map((change) => {
      const writer = writers.of(change);
      const who = writer?.user ?? writer?.certificate ?? writer?.remote ?? "-";
      const { revision, type, bytes } = change;
      return [String(revision), type, String(bytes), who, writer?.time ?? "-"];
    });
    if (format === "table") {
      text.raw(asciiTable(["revision", "change", "bytes", "who", "when"], rows));
    } else for (const row of rows) text.line(row.join("\t"));
  }
  text.flush();
}

function factsOf(writer: Writer | undefined): Partial<Writer> {
  if (writer === undefined) return {};
  const { user, certificate, remote, time } = writer;
  return { ...(user && { user }), ...(certificate && { certificate }), remote, time };
}

// Finds the user who created a revision in audit logs (docs/audit.md).

/** A change of the key. */
export interface Change {
  readonly revision: number;
  readonly type: "PUT" | "DELETE";
}

/** The client that made a change. */
export interface Writer {
  readonly user?: string;
  readonly certificate?: string;
  readonly remote: string;
  readonly time: string;
}

interface AuditLine extends Writer {
  readonly method: string;
  readonly wrote?: boolean;
  readonly created?: readonly number[];
}

/** Far more than the longest line of an audit log. */
const lineCharsMax = 1024 * 1024;

/**
 * Methods whose lines may lack `wrote` although the call created the revision: revocations, and the others in older
 * logs.
 */
const perhapsWriting: Readonly<Record<Change["type"], RegExp>> = {
  PUT: /Lock\/Lock$|Election\/(Campaign|Proclaim)$/,
  DELETE: /Lease\/LeaseRevoke$|Lock\/Unlock$|Election\/Resign$/,
};

/** Reads lines in any order, and finds the writers of some changes. */
export class Writers {
  readonly #types: ReadonlyMap<number, Change["type"]>;
  readonly #sure = new Map<number, Writer>();
  readonly #perhaps = new Map<number, Writer>();

  constructor(changes: readonly Change[]) {
    this.#types = new Map(changes.map(({ revision, type }) => [revision, type]));
  }

  /** Ignores lines that are not from an audit log. */
  read(line: string): void {
    const revision = Number(/"revision":(\d+)/.exec(line)?.[1]);
    const type = this.#types.get(revision);
    if (type === undefined && !line.includes('"created":[')) return;
    let read: AuditLine;
    try {
      read = JSON.parse(line) as AuditLine;
    } catch {
      return;
    }
    // The outcome does not matter: a write is applied even if its client has stopped waiting.
    for (const created of Array.isArray(read.created) ? read.created : []) {
      if (this.#types.has(created)) this.#sure.set(created, read);
    }
    if (type === undefined || read.wrote === false) return;
    if (read.wrote === true) this.#sure.set(revision, read);
    else if (perhapsWriting[type].test(read.method) && !this.#perhaps.has(revision)) {
      this.#perhaps.set(revision, read);
    }
  }

  /**
   * Reads a file from the byte `start` on. Only a line feed ends a line: keys may contain any other separator.
   * @throws the system's error
   */
  async readFile(path: string, start = 0): Promise<void> {
    let rest = "";
    // A pipe cannot be read at a position.
    for await (const text of createReadStream(path, { encoding: "utf8", ...(start > 0 && { start }) })) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!.slice(0, lineCharsMax);
      for (const line of lines) this.read(line);
    }
    this.read(rest);
  }

  of({ revision }: Change): Writer | undefined {
    return this.#sure.get(revision) ?? this.#perhaps.get(revision);
  }
}
