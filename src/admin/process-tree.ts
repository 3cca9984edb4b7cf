// A process group would be simpler, but Node creates one only with a new session. The command would then lose its
// terminal, and the signals that are sent to the caller's group.
import type { ChildProcess } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

interface Process {
  readonly pid: number;
  readonly parent: number;
  /** In clock ticks since the boot. It tells a process from a later one with the same ID. */
  readonly startedAt: number;
}

/** A child and its descendants. Those whose parents have exited are recognised by a variable that they inherit. */
export class ProcessTree {
  readonly #child: ChildProcess;
  readonly #entry: Buffer;
  readonly #known = new Map<number, Process>();

  /** @param variable - `NAME=value`, which no unrelated process has in its environment */
  constructor(child: ChildProcess, variable: string) {
    this.#child = child;
    this.#entry = Buffer.from(`\0${variable}\0`);
  }

  terminate(): void {
    for (const pid of this.#list()) send(pid, "SIGTERM");
  }

  /** Repeats the search, because a process may have forked just before it was killed. */
  kill(): void {
    const killed = new Set<number>();
    for (let isNew = true; isNew;) {
      isNew = false;
      for (const pid of this.#list()) {
        if (!killed.has(pid) && send(pid, "SIGKILL")) isNew = true;
        killed.add(pid);
      }
    }
  }

  #list(): number[] {
    const { pid: root, exitCode, signalCode } = this.#child;
    const running = root !== undefined && exitCode === null && signalCode === null ? [root] : [];
    const own = readProcess(process.pid);
    // Without /proc, only the child itself is known.
    if (own === undefined) return running;
    const later = readdirSync("/proc")
      .flatMap((name) => (/^\d+$/.test(name) ? (readProcess(Number(name)) ?? []) : []))
      .filter(({ pid, startedAt }) => pid !== own.pid && startedAt >= own.startedAt);
    const children = Map.groupBy(later, ({ parent }) => parent);
    const found = new Set(
      later.filter((one) => running.includes(one.pid) || this.#isKnown(one) || this.#inherits(one)),
    );
    for (const one of found) {
      this.#known.set(one.pid, one);
      for (const child of children.get(one.pid) ?? []) found.add(child);
    }
    return [...new Set([...running, ...[...found].map(({ pid }) => pid)])];
  }

  #isKnown({ pid, startedAt }: Process): boolean {
    return this.#known.get(pid)?.startedAt === startedAt;
  }

  #inherits({ pid }: Process): boolean {
    const environment = readOfProcess(pid, "environ");
    return environment !== undefined && Buffer.concat([Buffer.of(0), environment]).includes(this.#entry);
  }
}

function readProcess(pid: number): Process | undefined {
  const text = readOfProcess(pid, "stat")?.toString("latin1");
  if (text === undefined) return undefined;
  // The fields after the program's name, which may contain any character. See proc_pid_stat(5).
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return { pid, parent: Number(fields[1]), startedAt: Number(fields[19]) };
}

/** Undefined if the process has ended, or belongs to another account. */
function readOfProcess(pid: number, file: string): Buffer | undefined {
  try {
    return readFileSync(`/proc/${pid}/${file}`);
  } catch {
    return undefined;
  }
}

/** @returns false if the process has ended, or belongs to another account */
function send(pid: number, signal: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
