// The dynamic linker loads only files. One in memory needs no file system that is writable and allows execution.
import { writeFileSync } from "node:fs";

/** Linux's MFD_CLOEXEC. */
const closeOnExec = 1;

/**
 * Returns the path of a new file. Its descriptor stays open: the linker would take another library with the same path
 * for this one.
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
