// Every stored byte is checksummed three times: in the WAL, in LevelDB's log and in its tables. The CPU's instruction
// is ten times as fast as lookup tables, and gives the same values.
import { accelerateCrc32c } from "../base/index.ts";
import { createMemoryFile } from "../base/memfd.ts";
import { crcLibraryBase64 } from "./crc-library.ts";

/** leveldb::port::AcceleratedCRC32C(uint32_t, const char*, size_t): 0 on a CPU without the instruction. */
const symbol = "_ZN7leveldb4port17AcceleratedCRC32CEjPKcm";
/** RTLD_NOW | RTLD_GLOBAL: the function then takes precedence over the empty one in classic-level's binary. */
const globally = 0x102;
/** The check value of RFC 3720. */
const sample = { bytes: Buffer.from("123456789"), crc: 0xe3069283 };

/**
 * Makes `crc32c` and LevelDB use the CPU's instruction. Call it before a database is opened.
 * @returns false if both keep their lookup tables
 */
export function useHardwareCrc(library: Buffer = Buffer.from(crcLibraryBase64, "base64")): boolean {
  if (library.length === 0 || process.arch !== "x64") return false;
  try {
    const ffi = process.getBuiltinModule("node:ffi");
    const path = createMemoryFile("crc32c.so", library);
    const loaded = ffi.dlopen(path, { [symbol]: { arguments: ["u32", "buffer", "u64"], return: "u32" } });
    const update = (previous: number, bytes: Uint8Array): number =>
      loaded.functions[symbol](previous, bytes, BigInt(bytes.length));
    if (update(0, sample.bytes) !== sample.crc) return false;
    accelerateCrc32c(update);
    const linker = ffi.dlopen(null, { dlopen: { arguments: ["buffer", "i32"], return: "pointer" } });
    linker.functions.dlopen(Buffer.from(`${path}\0`), globally);
    return true;
  } catch {
    return false;
  }
}
