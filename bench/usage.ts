// What processes use, from /proc.
import { readdirSync, readFileSync } from "node:fs";

/** Ticks a second of the times in /proc/<pid>/stat: fixed at 100 for user space on Linux. */
const clockTicks = 100;

export interface Usage {
  readonly cpuSeconds: number;
  /** The part of the first thread. Go programs have no thread that is special. */
  readonly mainThreadSeconds: number;
  readonly rssBytes: number;
  /** RSS without pages of mapped files, which the kernel can reclaim at any time. */
  readonly anonymousBytes: number;
}

export const noUsage: Usage = { cpuSeconds: 0, mainThreadSeconds: 0, rssBytes: 0, anonymousBytes: 0 };

function readCpuSeconds(statPath: string): number {
  // After the name in parentheses, which may hold spaces, field 3 comes first: utime is field 14, stime 15.
  const stat = readFileSync(statPath, "utf8")
    .replace(/^.*\) /s, "")
    .split(" ");
  return (Number(stat[11]) + Number(stat[12])) / clockTicks;
}

/** A process that has exited and was not yet reaped has its CPU time, and no memory. */
export function processUsage(pid: number): Usage {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const bytes = (field: string) => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1] ?? 0) * 1024;
  return {
    cpuSeconds: readCpuSeconds(`/proc/${pid}/stat`),
    mainThreadSeconds: readCpuSeconds(`/proc/${pid}/task/${pid}/stat`),
    rssBytes: bytes("VmRSS"),
    anonymousBytes: bytes("RssAnon"),
  };
}

/** CPU time to the nanosecond, for loads that take few ticks. It lacks the time of threads that have exited. */
export function readThreadSeconds(pid: number): number {
  const times = readdirSync(`/proc/${pid}/task`).map((thread) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10),
  );
  return times.reduce((sum, ns) => sum + ns, 0) / 1e9;
}

/** Bytes that the process has caused to be written to block devices, so none for a tmpfs. */
export function readWrittenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))![1]);
}

export function sumUsage(all: readonly Usage[]): Usage {
  const sum = (field: keyof Usage) => all.reduce((total, usage) => total + usage[field], 0);
  return {
    cpuSeconds: sum("cpuSeconds"),
    mainThreadSeconds: sum("mainThreadSeconds"),
    rssBytes: sum("rssBytes"),
    anonymousBytes: sum("anonymousBytes"),
  };
}

/** The CPU time between two readings, and the memory of the second. */
export function usageSince(before: Usage, after: Usage): Usage {
  return {
    ...after,
    cpuSeconds: after.cpuSeconds - before.cpuSeconds,
    mainThreadSeconds: after.mainThreadSeconds - before.mainThreadSeconds,
  };
}
