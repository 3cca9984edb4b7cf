// Real members have their own machines. Here they share one, unless each has a control group with a fixed CPU quota.
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";

/** Short, so that a member that has used up its share waits some milliseconds, not a tenth of a second. */
const periodUs = 10_000;
/** Time not distributed to groups, for the kernel's own threads. */
const shareOfMachine = 0.9;

/** The directory of this process's group, at the usual mount point of the controller. */
function findOwnGroup(): string {
  // One line for each hierarchy: its number, its controllers, and the path of the group.
  for (const line of readFileSync("/proc/self/cgroup", "utf8").split("\n")) {
    const [, controllers, path] = line.split(":");
    if (path !== undefined && controllers?.split(",").includes("cpu")) {
      return join("/sys/fs/cgroup/cpu", path);
    }
  }
  throw new Error("the cgroup v1 cpu controller is not available");
}

/** Control groups below the one of this process, with equal CPU quotas. */
export class CpuQuotas {
  readonly #own: string;
  readonly #groups: readonly string[];

  private constructor(own: string, groups: readonly string[]) {
    this.#own = own;
    this.#groups = groups;
  }

  /** Number of processors for each of this many groups. */
  static shareOf(groups: number): number {
    return (availableParallelism() * shareOfMachine) / groups;
  }

  /** @throws {Error} if this process may not create control groups, or they are of version 2. */
  static make(count: number): CpuQuotas {
    const own = findOwnGroup();
    const groups = Array.from({ length: count }, (_, n) => join(own, `etcd-bench-${process.pid}-${n}`));
    const made = new CpuQuotas(own, groups);
    const quotaUs = Math.round(CpuQuotas.shareOf(count) * periodUs);
    try {
      for (const group of groups) {
        mkdirSync(group);
        writeFileSync(join(group, "cpu.cfs_period_us"), `${periodUs}`);
        writeFileSync(join(group, "cpu.cfs_quota_us"), `${quotaUs}`);
      }
    } catch (error) {
      made.#removeGroups();
      throw error;
    }
    return made;
  }

  /** Why control groups are not available here; undefined if they are. */
  static unavailable(): string | undefined {
    try {
      CpuQuotas.make(1).remove();
      return undefined;
    } catch (error) {
      return `cannot create control groups: ${(error as Error).message}`;
    }
  }

  /** Moves a process with all its threads. */
  move(pid: number, group: number): void {
    moveTo(pid, this.#groups[group]!);
  }

  /** Returns this process to its original group; all others must have exited. */
  remove(): void {
    moveTo(process.pid, this.#own);
    this.#removeGroups();
  }

  #removeGroups(): void {
    for (const group of this.#groups) {
      try {
        rmdirSync(group);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
      }
    }
  }
}

function moveTo(pid: number, group: string): void {
  writeFileSync(join(group, "cgroup.procs"), `${pid}`);
}
