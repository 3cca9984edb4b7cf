import { writeSync } from "node:fs";
import { exitCodes } from "./cli-error.ts";

/**
 * Ends the process with a program's exit code, and never with 0 before that: Node ends a process as soon as nothing
 * keeps it alive, even in the middle of a command whose next step depends on an unreferenced timer or socket.
 */
export function runToEnd(program: Promise<number>, end: (exitCode: number) => void): void {
  const onIdle = (): void => {
    writeSync(2, "Error: the command ended before its work was done; its result is unknown\n");
    process.exit(exitCodes.error);
  };
  process.once("beforeExit", onIdle);
  void program.then((exitCode) => {
    process.off("beforeExit", onIdle);
    end(exitCode);
  });
}
