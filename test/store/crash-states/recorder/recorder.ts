// Runs programs with record-files.c preloaded.
import type { ChildProcess } from "node:child_process";
import { cpSync, mkdirSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { compileLibrary } from "../../../support/preload-library.ts";
import { operationsToCreate } from "./adopted-files.ts";
import { type FileOperation, readTrace } from "./trace.ts";

/** SIGRTMAX, which Node has no name for. */
const killBetweenChanges = 64;

const source = fileURLToPath(new URL("record-files.c", import.meta.url));

/** @throws {Error} With the compiler's message */
export function compileRecorder(directory: string): string {
  return compileLibrary(source, directory);
}

/** Kills a recorded program with a complete recording; SIGKILL could come before the last change is recorded. */
export function killRecorded({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null && signalCode === null) {
    process.kill(pid, killBetweenChanges);
  }
}

/** A directory, empty at first, and the recorded operations of programs in it. */
export class RecordedDirectory {
  readonly path: string;
  readonly inode: number;
  /** Environment of the programs to record. */
  readonly env: Readonly<Record<string, string>>;
  readonly #trace: string;
  readonly #adopted: FileOperation[] = [];

  /** @param directory where it is created, next to its trace */
  constructor(library: string, directory: string) {
    mkdirSync(join(directory, "files"), { recursive: true });
    this.path = realpathSync(join(directory, "files"));
    this.inode = statSync(this.path).ino;
    this.#trace = join(directory, "trace");
    writeFileSync(this.#trace, "");
    this.env = { LD_PRELOAD: library, RECORD_DIRECTORY: this.path, RECORD_TRACE: this.#trace, UV_USE_IO_URING: "0" };
  }

  /** Copies a directory there before anything is recorded, as if it were already durable. */
  adopt(directory: string, name: string): void {
    const path = join(this.path, name);
    cpSync(directory, path, { recursive: true });
    const sync = { atMs: 0, inode: this.inode, sync: 0, dataOnly: false };
    this.#adopted.push(...operationsToCreate(path), { kind: "sync-begins", ...sync }, { kind: "sync-ends", ...sync });
  }

  operations(): FileOperation[] {
    return [...this.#adopted, ...readTrace(this.#trace)];
  }
}
