// The dynamic linker can load libraries only from files. An in-memory file (memfd) makes that possible without a file
// system that is both writable and executable.
import { writeFileSync } from "node:fs";

/** Linux's MFD_CLOEXEC. */
const closeOnExec = 1;

/**
 * Creates an in-memory file and returns its path. The descriptor is never closed: if its number were reused for another
 * library, the linker would see the same path and return this library instead.
 * @throws {Error} if the system call is denied, or Node has no node:ffi
 */
export function createMemoryFile(name: string, bytes: Buffer): string {
  const { functions } = process.getBuiltinModule("node:ffi").dlopen(null, {
    memfd_create: { arguments: ["buffer", "u32"], return: "i32" },
  });
  const fd = functions.memfd_create(Buffer.from(`${name}\0`), closeOnExec);
  if (fd < 0) throw new Error("memfd_create failed");
  writeFileSync(fd, bytes);
  return `/proc/self/fd/${fd}`;
}
