import { writeSync } from "node:fs";
import { exitCodes } from "./cli-error.ts";

/**
 * Exits with the program's exit code, and never with 0 before the program finishes: Node exits as soon as nothing keeps
 * it alive, even in the middle of a command whose next step depends on an unreferenced timer or socket.
 */
export function runToEnd(program: Promise<number>, end: (exitCode: number) => void): void {
  const onIdle = (): void => {
    writeSync(2, "Error: the command exited before it completed; its result is unknown\n");
    process.exit(exitCodes.error);
  };
  process.once("beforeExit", onIdle);
  void program.then((exitCode) => {
    process.off("beforeExit", onIdle);
    end(exitCode);
  });
}
