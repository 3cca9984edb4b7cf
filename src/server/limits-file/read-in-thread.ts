import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { Limits, LimitsTable } from "../api/index.ts";
import { limitsCode } from "./limits-code.ts";
import type { LimitsFile, LimitsPart } from "./limits-work.ts";

/**
 * Reads a limits file in a worker thread, so that the member keeps serving. @throws {Error} as `readLimitsFile` does
 */
export async function readInThread(file: LimitsFile): Promise<LimitsTable> {
  const isText = typeof limitsCode === "string";
  const worker = new Worker(limitsCode, { name: "limits", eval: isText, workerData: file });
  try {
    const users = new Map<string, Limits>();
    let all: Limits | undefined;
    while (true) {
      worker.postMessage("next");
      const [part] = (await once(worker, "message")) as [LimitsPart];
      if ("error" in part) throw new Error(part.error);
      if ("default" in part) all = part.default;
      else if (part.users.length === 0) return { default: all!, users };
      else for (const [name, limits] of part.users) users.set(name, limits);
    }
  } finally {
    await worker.terminate();
  }
}
