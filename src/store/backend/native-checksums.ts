import { accelerateCrc32c } from "../../platform/base/index.ts";
import { accelerateBlockChecksum } from "./segments/block-checksum.ts";

/**
 * Makes `crc32c` and the checksums of records use the CPU's instructions. npm installs the package's binary as an
 * optional dependency, so it may be missing. The promise then rejects, and the slower functions stay in use.
 */
export async function loadNativeChecksums(): Promise<void> {
  const { crc32, crc32c } = await import("@node-rs/crc32");
  accelerateCrc32c(crc32c);
  accelerateBlockChecksum(crc32);
}
