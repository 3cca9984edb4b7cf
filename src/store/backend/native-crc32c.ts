import { accelerateCrc32c } from "../../platform/base/index.ts";

/**
 * Makes `crc32c` use the CPU's instruction. npm installs the package's binary as an optional dependency, so it may be
 * missing. The promise then rejects, and the lookup tables stay in use.
 */
export async function loadNativeCrc32c(): Promise<void> {
  const { crc32c } = await import("@node-rs/crc32");
  accelerateCrc32c(crc32c);
}
