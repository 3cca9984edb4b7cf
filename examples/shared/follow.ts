import { isDeepStrictEqual } from "node:util";
import type { Program } from "./program.ts";

/** Everything below a prefix at one revision. */
export interface Snapshot {
  readonly revision: number;
  /** By their keys, without the prefix. */
  readonly values: ReadonlyMap<string, string>;
}

/** Everything below a prefix, first at once and then after each change, until the program stops. */
export async function* follow({ client, stop }: Program, prefix: string): AsyncGenerator<Snapshot, void> {
  // It begins before the read, so that nothing is missed in between. After a lost connection it resumes, and it reports
  // a compaction.
  const changes = client.watch({ prefix }, { signal: stop });
  let known: ReadonlyMap<string, string> | undefined;
  try {
    await changes.ready();
    while (!stop.aborted) {
      // Read as a whole: a transaction changes several keys, which the watch delivers one at a time.
      const read = client.getAll({ prefix }, { signal: stop, timeoutMs: Number.POSITIVE_INFINITY });
      const pairs = await read.toArray();
      const revision = await read.revision();
      const values = new Map(pairs.map(({ key, value }) => [key.slice(prefix.length), value]));
      if (!isDeepStrictEqual(values, known)) yield { revision, values };
      known = values;
      let change = await changes.next();
      while (!change.done && change.value.revision <= revision) change = await changes.next();
    }
  } catch (error) {
    if (!stop.aborted) throw error;
  } finally {
    await changes.return();
  }
}
