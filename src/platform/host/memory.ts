import { totalmem } from "node:os";

/** Without a limit the kernel reports a value above any machine's memory: cgroup v1's is 2^63 - 4096. */
const limitBytesMax = 2 ** 50;

/**
 * Bytes of memory this process may use in total: the machine's, or the limit of its container or unit (cgroup
 * memory.max) if that is lower. Cache sizes are shares of it.
 */
export function memoryLimitBytes(
  machineBytes: number = totalmem(),
  cgroupBytes: number = process.constrainedMemory(),
): number {
  const isLimited = cgroupBytes > 0 && cgroupBytes < limitBytesMax;
  return isLimited ? Math.min(machineBytes, cgroupBytes) : machineBytes;
}
