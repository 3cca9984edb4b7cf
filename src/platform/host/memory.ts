// The memory limit of this process. The kernel enforces the limit of every ancestor of a cgroup.
//   /proc/self/cgroup   "4:memory:/path" for the v1 controller, "0::/path" for v2
//   v1                  memory.limit_in_bytes; memory.stat also has the lowest limit of ancestors outside a container
//   v2                  memory.max, which may be "max"
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";

interface MemorySources {
  readonly machineBytes: number;
  /** `process.constrainedMemory()`: the lowest of the resource limits and of the own cgroup's hard and soft limits. */
  readonly constrainedBytes: number;
  /** Returns undefined if the file cannot be read. */
  read(path: string): string | undefined;
}

const v1 = { mount: "/sys/fs/cgroup/memory", hard: "memory.limit_in_bytes", soft: "memory.soft_limit_in_bytes" };
const v2 = { mount: "/sys/fs/cgroup", hard: "memory.max", soft: "memory.high" };

let limitBytes: number | undefined;

/**
 * Bytes of memory this process may use in total: the machine's, or the lowest hard limit of its cgroup and that
 * cgroup's ancestors. It is read once, so that all sizes derived from it agree.
 */
export function memoryLimitBytes(): number {
  limitBytes ??= findMemoryLimit({ machineBytes: totalmem(), constrainedBytes: process.constrainedMemory(), read });
  return limitBytes;
}

export function findMemoryLimit({ machineBytes, constrainedBytes, read }: MemorySources): number {
  const membership = read("/proc/self/cgroup") ?? "";
  const v1Path = /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m.exec(membership)?.[1];
  const { mount, hard, soft } = v1Path === undefined ? v2 : v1;
  const names = (v1Path ?? /^0::(.*)$/m.exec(membership)?.[1] ?? "").split("/").filter((name) => name !== "");
  // A container may see the host's path, while its mount starts at the container's own cgroup.
  const start = names.findIndex((_, at) => read([mount, ...names.slice(at), hard].join("/")) !== undefined);
  const path = [mount, ...names.slice(v1Path === undefined ? 0 : Math.max(start, 0))];
  const directories = path.map((_, at) => path.slice(0, at + 1).join("/"));
  const readAll = (file: string) => directories.map((directory) => read(`${directory}/${file}`) ?? "");

  const limits = readAll(hard).map(Number);
  if (v1Path !== undefined) {
    limits.push(...readAll("memory.stat").map((stat) => Number(/^hierarchical_memory_limit (\d+)/m.exec(stat)?.[1])));
  }
  // `constrainedBytes` is ignored if it equals a soft limit, because exceeding that only slows the process down.
  if (!readAll(soft).map(Number).includes(constrainedBytes)) limits.push(constrainedBytes);
  return Math.min(machineBytes, ...limits.filter((bytes) => bytes > 0));
}

let statPaths: readonly string[] | undefined;

/** The socket buffers that count towards the limit. Only cgroup v2 charges them, so this is 0 elsewhere. */
export function readSocketBytes(): number {
  if (statPaths === undefined) {
    // A cgroup without the memory controller is charged to its closest ancestor that has it.
    const names = /^0::(.*)$/m.exec(read("/proc/self/cgroup") ?? "")?.[1]?.split("/") ?? [];
    const paths = names.map((_, at) => `${v2.mount}${names.slice(0, at + 1).join("/")}/memory.stat`);
    statPaths = paths.filter((path) => read(path) !== undefined);
  }
  const path = statPaths.at(-1);
  return path === undefined ? 0 : Number(/^sock (\d+)/m.exec(read(path) ?? "")?.[1] ?? 0);
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return undefined;
  }
}
