import { spawn } from "node:child_process";
import { restoreNodeVariables } from "../platform/base/index.ts";
import type { Environment } from "./run-child.ts";

export interface Captured {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

interface CaptureOptions {
  readonly env?: Environment;
  /** For its standard input. */
  readonly input?: string | undefined;
}

/** Runs a program, and collects its output. The exit code is 127 if the program cannot be started. */
export function capture(
  program: string,
  args: readonly string[],
  { env, input }: CaptureOptions = {},
): Promise<Captured> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { env: env && restoreNodeVariables(env) });
    // A program that exits without reading tells why by its exit code.
    child.stdin.on("error", () => undefined).end(input);
    const texts = { stdout: "", stderr: "" };
    for (const name of ["stdout", "stderr"] as const) {
      child[name].setEncoding("utf8").on("data", (text: string) => {
        texts[name] += text;
      });
    }
    child.once("error", ({ message }) => resolve({ exitCode: 127, stdout: "", stderr: message }));
    child.once("close", (code) => resolve({ exitCode: code ?? 1, ...texts }));
  });
}
