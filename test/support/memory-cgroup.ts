// Real memory cgroups without swap, of either version.
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const v2Mount = "/sys/fs/cgroup";

/** Where new memory cgroups belong; undefined if there is no such controller. */
function findParent(): string | undefined {
  const membership = readFileSync("/proc/self/cgroup", "utf8");
  const v1Path = /^\d+:memory:(.*)$/m.exec(membership)?.[1];
  if (v1Path !== undefined) return join(v2Mount, "memory", v1Path);
  // In v2, a cgroup with processes cannot pass the controller to children, so this is usually the parent of our own.
  for (let path = join(v2Mount, /^0::(.*)$/m.exec(membership)![1]!); path.startsWith(v2Mount); path = dirname(path)) {
    if (/\bmemory\b/.test(readFileSync(join(path, "cgroup.subtree_control"), "utf8"))) return path;
  }
  return undefined;
}

/** Why this process cannot create a memory cgroup; undefined if it can. */
export function explainNoMemoryCgroup(): string | undefined {
  try {
    new MemoryCgroup(2 ** 30).remove();
    return undefined;
  } catch (error) {
    return `needs a writable memory cgroup: ${(error as Error).message}`;
  }
}

let groupsCreated = 0;

export class MemoryCgroup {
  readonly #path: string;

  /** @throws {Error} If there is no writable memory cgroup. */
  constructor(limitBytes: number) {
    const parent = findParent();
    if (parent === undefined) throw new Error("Cannot create a cgroup: there is no memory controller");
    this.#path = join(parent, `etcd-test-${process.pid}-${groupsCreated++}`);
    mkdirSync(this.#path);
    const files = {
      "memory.limit_in_bytes": limitBytes,
      "memory.memsw.limit_in_bytes": limitBytes,
      "memory.swappiness": 0,
      "memory.max": limitBytes,
      "memory.swap.max": 0,
    };
    for (const [file, value] of Object.entries(files)) {
      if (existsSync(join(this.#path, file))) writeFileSync(join(this.#path, file), String(value));
    }
  }

  /** Runs the command that follows it in this cgroup. */
  get launcher(): readonly string[] {
    return ["sh", "-c", 'echo $$ > "$0" && exec "$@"', join(this.#path, "cgroup.procs")];
  }

  /** Memory that the kernel cannot reclaim. */
  get anonymousBytes(): number {
    return Number(/^(?:rss|anon) (\d+)/m.exec(readFileSync(join(this.#path, "memory.stat"), "latin1"))![1]);
  }

  /** Its processes must have exited. */
  remove(): void {
    rmdirSync(this.#path);
  }
}
