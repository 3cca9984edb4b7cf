import assert from "node:assert/strict";
import { runCommand } from "./command.ts";

/** The first build downloads and compiles the client libraries. */
const buildWithinMs = 600_000;
/** These programs run for seconds: inlining and debug information would only make the build longer. */
const quickly = ["-gcflags=all=-l -dwarf=false", "-ldflags=-s -w"];

/** Builds the programs of a Go module. `target` is a file, or a directory if it exits with a slash. */
export async function buildGo(module: string, target: string): Promise<void> {
  const args = ["build", "-C", module, ...quickly, "-o", target, "./..."];
  // The compiler collects garbage less often.
  const env = { GOGC: "800" };
  const { exit, stderr } = await runCommand("go", args, { env, timeoutMs: buildWithinMs });
  assert.equal(exit, 0, stderr);
}
