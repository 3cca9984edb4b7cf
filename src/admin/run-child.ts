import { type ChildProcess, spawn } from "node:child_process";
import { constants } from "node:os";
import { restoreNodeVariables } from "../platform/base/index.ts";
import { startTimer } from "../platform/base/long-timer.ts";

/** The environment variables of a process. */
export type Environment = Readonly<Record<string, string | undefined>>;

/** How a child process exited; `text` is Go's description. */
type ChildExit =
  | { readonly kind: "succeeded" }
  | { readonly kind: "failed"; readonly exitCode: number; readonly text: string }
  | { readonly kind: "not started"; readonly text: string };

/** Go's exit code for a process that was killed by a signal is -1, which a shell sees as 255. */
const signaledExitCode = 255;

interface ChildOptions {
  /** Sends all its output to standard error, to keep it out of etcdctl's result. */
  readonly isDiagnostic?: boolean;
  readonly timeoutMs?: number | undefined;
  onSpawn?(child: ChildProcess): void;
}

/** Runs a program that inherits etcdctl's standard output and standard error, and gets no input. */
export function runChild(
  [program, ...args]: readonly [string, ...string[]],
  env: Environment,
  { isDiagnostic = false, timeoutMs, onSpawn }: ChildOptions = {},
): Promise<ChildExit> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { env: restoreNodeVariables(env), stdio: ["ignore", isDiagnostic ? 2 : 1, 2] });
    onSpawn?.(child);
    if (timeoutMs) startTimer(timeoutMs, () => child.kill(), "unref");
    child.once("error", (error: NodeJS.ErrnoException) => {
      resolve({ kind: "not started", text: startFailure(program, error) });
    });
    child.once("exit", (code, signal) => {
      if (code === 0) resolve({ kind: "succeeded" });
      else if (child.killed) resolve({ kind: "failed", exitCode: signaledExitCode, text: "timed out" });
      else if (code !== null) {
        resolve({ kind: "failed", exitCode: code, text: `exit status ${code}` });
      } else {
        const text = `signal: ${signalNames[signal!] ?? `signal ${constants.signals[signal!]}`}`;
        resolve({ kind: "failed", exitCode: signaledExitCode, text });
      }
    });
  });
}

function startFailure(program: string, error: NodeJS.ErrnoException): string {
  if (error.code !== "ENOENT") return `fork/exec ${program}: ${error.message}`;
  if (program.includes("/")) return `fork/exec ${program}: no such file or directory`;
  return `exec: ${JSON.stringify(program)}: executable file not found in $PATH`;
}

/** Go's names for signals. */
const signalNames: Partial<Readonly<Record<NodeJS.Signals, string>>> = {
  SIGABRT: "aborted",
  SIGHUP: "hangup",
  SIGINT: "interrupt",
  SIGKILL: "killed",
  SIGPIPE: "broken pipe",
  SIGSEGV: "segmentation fault",
  SIGTERM: "terminated",
};
