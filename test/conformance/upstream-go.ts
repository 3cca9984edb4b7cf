import { execFileSync } from "node:child_process";
import { upstreamToolchain } from "../../scripts/upstream/build-upstream.ts";

/** Runs a module with the Go that upstream's release is built with. Returns its output. */
export function runWithUpstreamGo(module: string, input: string): string {
  const env = { ...process.env, GOTOOLCHAIN: upstreamToolchain };
  return execFileSync("go", ["run", "."], { cwd: module, env, input, encoding: "utf8", maxBuffer: 2 ** 28 });
}
