import { spawn } from "node:child_process";

export interface Captured {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program, and collects its output. The exit code is 127 if the program cannot be started. */
export function capture(program: string, args: readonly string[]): Promise<Captured> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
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
