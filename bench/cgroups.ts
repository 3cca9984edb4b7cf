// Control groups of version 1, below those of this process.
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** The directory of this process's group, at the usual mount point of the controller. */
export function findOwnGroup(controller: "cpu" | "memory"): string {
  // One line for each hierarchy: its number, its controllers, and the path of the group.
  for (const line of readFileSync("/proc/self/cgroup", "utf8").split("\n")) {
    const [, controllers, path] = line.split(":");
    if (path !== undefined && controllers?.split(",").includes(controller)) {
      return join("/sys/fs/cgroup", controller, path);
    }
  }
  throw new Error(`the cgroup v1 ${controller} controller is not available`);
}

let groupsCreated = 0;

/** The memory limit of a container. */
export class MemoryLimit {
  readonly #group = join(findOwnGroup("memory"), `etcd-bench-${process.pid}-${groupsCreated++}`);

  /** @throws {Error} If this process may not create control groups, or they are of version 2. */
  constructor(bytes: number) {
    mkdirSync(this.#group);
    writeFileSync(join(this.#group, "memory.limit_in_bytes"), `${bytes}`);
    writeFileSync(join(this.#group, "memory.swappiness"), "0");
  }

  /** Why there can be none here; undefined if there can. */
  static unavailable(): string | undefined {
    try {
      new MemoryLimit(2 ** 30).remove();
      return undefined;
    } catch (error) {
      return `cannot create control groups: ${(error as Error).message}`;
    }
  }

  /** Runs the command that follows it in the group, so that a program finds the limit at its start. */
  get launcher(): readonly string[] {
    return ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.#group];
  }

  /** Its processes must have exited. */
  remove(): void {
    rmdirSync(this.#group);
  }
}
