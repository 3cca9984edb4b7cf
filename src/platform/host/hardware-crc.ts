// etcd's WAL and hashes use CRC-32C, which Node does not have. The CPU's instruction is ten times as fast as lookup
// tables, and gives the same values.
import { accelerateCrc32c } from "../base/index.ts";
import { createMemoryFile } from "../base/memfd.ts";
import { crcLibraryBase64 } from "./crc-library.ts";

/** The check value of RFC 3720. */
const sample = { bytes: Buffer.from("123456789"), crc: 0xe3069283 };

/**
 * Makes `crc32c` use the CPU's instruction.
 * @returns false if it keeps its lookup tables
 */
export function useHardwareCrc(library: Buffer = Buffer.from(crcLibraryBase64, "base64")): boolean {
  if (library.length === 0 || process.arch !== "x64") return false;
  try {
    const ffi = process.getBuiltinModule("node:ffi");
    const path = createMemoryFile("crc32c.so", library);
    const loaded = ffi.dlopen(path, { extend_crc32c: { arguments: ["u32", "buffer", "u64"], return: "u32" } });
    const update = (previous: number, bytes: Uint8Array): number =>
      loaded.functions.extend_crc32c(previous, bytes, BigInt(bytes.length));
    // On a CPU without the instruction, the function returns 0.
    if (update(0, sample.bytes) !== sample.crc) return false;
    accelerateCrc32c(update);
    return true;
  } catch {
    return false;
  }
}
