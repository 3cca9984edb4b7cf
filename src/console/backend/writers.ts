// Who made a change, according to the audit logs.

import { stat } from "node:fs/promises";
import { Writers } from "../../admin/history/writers.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import type { ConsoleWriters, ConsoleWritersRequest } from "../contract.ts";

const changesMax = 1_000;

/**
 * Reads the audit logs to their end. One that cannot be read is reported, and does not hide the others.
 * @param options.bytesMax - maximum bytes to read from the tail of each log
 * @throws {StatusError} for a bad request
 */
export async function findWriters(
  files: readonly string[],
  request: ConsoleWritersRequest,
  { bytesMax = Number.POSITIVE_INFINITY } = {},
): Promise<ConsoleWriters> {
  const changes = checked(request).map(({ revision, type }) => ({ revision: Number(revision), type }));
  const writers = new Writers(changes);
  const unreadable: ConsoleWriters["unreadable"][number][] = [];
  for (const file of files) {
    try {
      // A pipe reports size 0, so it is read from its start.
      const start = Math.max(0, (await stat(file)).size - bytesMax);
      await writers.readFile(file, start);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === undefined) throw error;
      unreadable.push({ file, code });
    }
  }
  const found = changes.flatMap((change) => {
    const writer = writers.of(change);
    if (writer === undefined) return [];
    const { user, certificate, remote, time } = writer;
    const names = { ...(user && { user }), ...(certificate && { certificate }) };
    return [[String(change.revision), { ...names, remote, time }] as const];
  });
  return { writers: Object.fromEntries(found), unreadable };
}

function checked({ changes }: Partial<ConsoleWritersRequest>): ConsoleWritersRequest["changes"] {
  const isList = Array.isArray(changes) && changes.length <= changesMax;
  if (isList && changes.every((change) => /^\d{1,16}$/.test(String(change?.revision)))) return changes;
  const text = `expected a list of at most ${changesMax} changes, each with revision and type`;
  throw new StatusError(StatusCode.invalidArgument, text);
}
