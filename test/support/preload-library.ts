// Compiles the C libraries that tests preload into a program with LD_PRELOAD.
import { spawnSync } from "node:child_process";
import { basename, join } from "node:path";

const standard = "-std=gnu23";

export const noCompiler = "there is no compiler for C23 (cc): install GCC 16";

export function hasCompiler(): boolean {
  return process.platform === "linux" && spawnSync("cc", [standard, "-E", "-xc", "/dev/null"]).status === 0;
}

/**
 * Returns the path of the library, which is written to `directory`.
 * @throws {Error} With the compiler's message
 */
export function compileLibrary(source: string, directory: string): string {
  const library = join(directory, `${basename(source, ".c")}.so`);
  const flags = [standard, "-O1", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC"];
  const { status, stderr } = spawnSync("cc", [...flags, "-o", library, source, "-ldl"], { encoding: "utf8" });
  if (status !== 0) throw new Error(`Cannot compile ${source}:\n${stderr}`);
  return library;
}
