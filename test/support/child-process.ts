// Waiting for child processes. A plain `once(child, "exit")` or `once(child.stdout, "data")` never resolves if the
// child has already exited.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";

/** Sends the signal and waits for the exit, unless the child has exited. */
export async function killAndWait(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exited = once(child, "exit");
  child.kill(signal);
  await exited;
}

/** The next chunk that a child prints. @throws {Error} If the child closes the stream first. */
export function nextOutput(stream: Readable): Promise<string> {
  return new Promise((resolve, reject) => {
    const fail = () => reject(new Error("the child process exited without the expected output"));
    if (stream.closed) return fail();
    stream.once("close", fail).once("data", (chunk: Buffer | string) => {
      stream.off("close", fail);
      resolve(String(chunk));
    });
  });
}
