import { setFlagsFromString } from "node:v8";
import { memoryLimitBytes } from "./memory.ts";

/** docs/decisions/0038-everyday-cost.md has the measurements. */
const flags = [
  // Calls until the mid-tier and the top-tier compiler take a function; by default 400 and about 16,000. Sooner than
  // this, the top tier costs more than it saves below saturation.
  "--invocation-count-for-maglev=100",
  "--invocation-count-for-turbofan=8000",
];

/** Below this memory limit, the young generation stays as small as it starts. That saves 20 MB. */
const littleMemoryBytes = 256 * 1024 * 1024;

/**
 * Call this when the server is running and its code is loaded. V8 rejects code cached under other flags (Node's own,
 * and the bytecode in the build): set as options of the process, these flags would make every start a quarter slower.
 */
export function tuneV8(): void {
  for (const flag of flags) setFlagsFromString(flag);
  if (memoryLimitBytes() < littleMemoryBytes) setFlagsFromString("--semi-space-growth-factor=1");
  // The first buffer that is freed early invalidates all compiled code that reads buffers. There is none yet.
  new ArrayBuffer(1).transfer(0);
}
