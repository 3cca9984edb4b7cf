import { spawnSync } from "node:child_process";

let known: string | undefined;

/** The interpreter behind `python3`, which may be a version manager's script that needs and changes the environment. */
export function findPython(): string {
  known ??= spawnSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" }).stdout?.trim();
  return known || "python3";
}
