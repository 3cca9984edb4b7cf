// LevelDB's CRC-32C with the CPU's instruction, as a shared library. classic-level ships the source, but its binaries
// are compiled without it. See src/platform/host/hardware-crc.ts.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Plugin } from "esbuild";

const levelDb = join(import.meta.dirname, "../../node_modules/classic-level/deps/leveldb/leveldb-1.20");

/** A function with C linkage has a name that does not depend on the compiler. */
const source = `#include "port/port_posix_sse.cc"
extern "C" __attribute__((visibility("default"))) uint32_t extend_crc32c(uint32_t crc, const char* bytes, size_t size) {
  return leveldb::port::AcceleratedCRC32C(crc, bytes, size);
}`;

/** The function itself checks that the CPU has SSE 4.2. */
const codeFlags = [
  "-O2",
  "-fvisibility=hidden",
  "-msse4.2",
  "-DLEVELDB_PLATFORM_POSIX",
  "-DLEVELDB_PLATFORM_POSIX_SSE",
  "-I.",
];
/** It needs no other library, and every build gives the same bytes. */
const linkFlags = ["-shared", "-fPIC", "-nostdlib", "-fno-threadsafe-statics", "-s", "-Wl,--build-id=none"];

/** @returns undefined without a C++ compiler, and on other machines than x64, for which LevelDB has no such code */
export function compileCrcLibrary(): Buffer | undefined {
  if (process.platform !== "linux" || process.arch !== "x64") return undefined;
  const directory = mkdtempSync(join(tmpdir(), "etcd-crc-"));
  try {
    const library = join(directory, "crc32c.so");
    const args = [...codeFlags, ...linkFlags, "-o", library, "-x", "c++", "-"];
    return spawnSync("c++", args, { cwd: levelDb, input: source }).status === 0 ? readFileSync(library) : undefined;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

let contents: string | undefined;

export const crcLibraryInside: Plugin = {
  name: "crc-library-inside",
  setup({ onLoad }) {
    onLoad({ filter: /\/platform\/host\/crc-library\.ts$/ }, () => {
      contents ??= `export const crcLibraryBase64 = "${compileCrcLibrary()?.toString("base64") ?? ""}";`;
      return { contents, loader: "js" };
    });
  },
};
