// Runs in the thread that reads a large limits file. `read-in-thread.ts` starts it, and requests the parts one by one.

import { parentPort, workerData } from "node:worker_threads";
import { errorMessage } from "../../platform/base/index.ts";
import { decodeFileText } from "../../platform/config/index.ts";
import type { Limits } from "../api/index.ts";
import { readLimitsFile } from "./read-limits-file.ts";

export interface LimitsFile {
  readonly bytes: Uint8Array;
  readonly path: string;
}

/** The first part holds only the default. An empty list of users marks the end. */
export type LimitsPart =
  | { readonly default: Limits }
  | { readonly users: readonly (readonly [string, Limits])[] }
  | { readonly error: string };

/** The main thread handles a part of this size in under 2 ms. */
const usersPerPart = 500;

function* parts({ bytes, path }: LimitsFile): Generator<LimitsPart, LimitsPart> {
  try {
    const { default: all, users } = readLimitsFile(decodeFileText(bytes), path);
    yield { default: all };
    const entries = [...users];
    for (let from = 0; from < entries.length; from += usersPerPart) {
      yield { users: entries.slice(from, from + usersPerPart) };
    }
    return { users: [] };
  } catch (error) {
    return { error: errorMessage(error) };
  }
}

const all = parts(workerData as LimitsFile);
parentPort?.on("message", () => {
  const { value, done } = all.next();
  parentPort?.postMessage(value);
  if (done) parentPort?.close();
});
