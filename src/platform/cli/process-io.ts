import { writeSync } from "node:fs";
import { redactCredentials } from "../base/index.ts";
import { CliError, exitCodes, QuietExit } from "./cli-error.ts";
import { escapeForTerminal, hasControls } from "./escape-controls.ts";
import type { CliInput, CliIo, CliOutput } from "./io.ts";
import { LineReader } from "./line-reader.ts";
import { readAll } from "./read-all.ts";
import { TypedSecret } from "./typed-secret.ts";

const columnsDefault = 80;
const searchedBytesMax = 128 * 1024;
/** Exit code that a shell reports for a program killed by SIGPIPE: 128 plus the signal's number. */
const brokenPipeExitCode = 141;
/** The exit code that a shell reports for a program killed by SIGINT. */
const interruptedExitCode = 130;

/** The current process. Nothing is opened before it is used. */
export function processIo(): CliIo {
  return {
    env: process.env,
    stdin: processInput(),
    stdout: processOutput(1),
    stderr: withoutSecrets(processOutput(2)),
    nowMs: monotonicMs,
    date: () => new Date(),
    interrupted: () =>
      new Promise((resolve) => {
        for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, resolve);
      }),
  };
}

/** This avoids `performance.now`, whose module takes two milliseconds to load. */
function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1e3 + nanoseconds / 1e6;
}

/** Loading node:tty costs several milliseconds of a program that takes thirty, so it is only loaded on demand. */
function isTerminal(descriptor: number): boolean {
  return process.getBuiltinModule("node:tty").isatty(descriptor);
}

/** Writes synchronously, so that nothing is lost however the process exits. */
function processOutput(descriptor: 1 | 2): CliOutput {
  return {
    get isTerminal() {
      return isTerminal(descriptor);
    },
    get columns() {
      if (!isTerminal(descriptor)) return columnsDefault;
      // Terminals without a known size report 0.
      return (descriptor === 1 ? process.stdout : process.stderr).columns || columnsDefault;
    },
    write(data) {
      const bytes = typeof data === "string" ? Buffer.from(data) : data;
      if (statusDescriptor !== undefined && isTerminal(descriptor)) eraseLine(statusDescriptor);
      writeAll(descriptor, isTerminalWithControls(descriptor, bytes) ? escapeForTerminal(bytes) : bytes);
    },
    showStatus(text) {
      if (text !== "" || statusDescriptor !== undefined) eraseLine(descriptor);
      this.write(text);
      if (text !== "") statusDescriptor = descriptor;
    },
  };
}

/** Where a status line is shown, if there is one. Standard output and standard error usually share the terminal. */
let statusDescriptor: 1 | 2 | undefined;

function eraseLine(descriptor: 1 | 2): void {
  writeAll(descriptor, Buffer.from("\r\u001b[K"));
  statusDescriptor = undefined;
}

/** Masks secrets: messages often quote a URL verbatim. */
function withoutSecrets(output: CliOutput): CliOutput {
  return {
    get isTerminal() {
      return output.isTerminal;
    },
    get columns() {
      return output.columns;
    },
    write: (data) => output.write(typeof data === "string" ? redactCredentials(data) : data),
    showStatus: (text) => output.showStatus?.(redactCredentials(text)),
  };
}

/** The cheaper test comes first: little output is quickly searched, and much of it hides the cost of `isTerminal`. */
function isTerminalWithControls(descriptor: number, bytes: Buffer): boolean {
  if (bytes.length > searchedBytesMax) return isTerminal(descriptor) && hasControls(bytes);
  return hasControls(bytes) && isTerminal(descriptor);
}

function writeAll(descriptor: number, bytes: Buffer): void {
  for (let at = 0; at < bytes.length;) at += writeSome(descriptor, bytes, at);
}

function writeSome(descriptor: number, bytes: Buffer, at: number): number {
  try {
    return writeSync(descriptor, bytes, at);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    // The pipe is non-blocking (set by another process) and full: wait for its reader.
    if (code === "EAGAIN") return pause();
    if (code === "EPIPE") throw new QuietExit(brokenPipeExitCode);
    throw new CliError(exitCodes.io, `cannot write: ${message}`, { cause: error });
  }
}

const waitMs = 5;
const neverWoken = new Int32Array(new SharedArrayBuffer(4));

function pause(): 0 {
  Atomics.wait(neverWoken, 0, 0, waitMs);
  return 0;
}

function processInput(): CliInput {
  let lines: LineReader | undefined;
  return {
    get isTerminal() {
      return isTerminal(0);
    },
    readAll: () => readAll(process.stdin),
    readLine() {
      lines ??= new LineReader(process.stdin);
      return lines.next();
    },
    async readSecret(prompt) {
      if (isTerminal(0)) return secretFromTerminal(prompt);
      process.stdout.write(prompt);
      const line = await this.readLine();
      process.stdout.write("\n");
      return line ?? "";
    },
  };
}

/**
 * Reads keys until Enter, without showing them. Node's terminals do not keep the process alive, so a listener must do
 * it.
 */
async function secretFromTerminal(prompt: string): Promise<string> {
  const { stdin } = process;
  const secret = new TypedSecret();
  const { promise: over, resolve: end, reject: fail } = Promise.withResolvers<void>();
  const onKeys = (piece: Buffer): void => {
    const state = secret.add(piece);
    if (state === "done") end();
    if (state === "interrupted") fail(new QuietExit(interruptedExitCode));
  };
  // Echo is turned off before the prompt is printed, so that even an immediate reply is not shown.
  stdin.setRawMode(true);
  process.stdout.write(prompt);
  stdin.on("data", onKeys).on("end", end).on("error", fail).resume();
  try {
    await over;
    return secret.text;
  } finally {
    stdin.off("data", onKeys).off("end", end).off("error", fail).pause();
    stdin.setRawMode(false);
    process.stdout.write("\n");
  }
}
