// The dynamic linker loads only files. One in memory needs no file system that is writable and allows execution.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

interface Addon {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Linux's MFD_CLOEXEC. */
const closeOnExec = 1;

/** Fills `module.exports`. @throws {Error} with the reasons of both attempts */
export function loadAddon(module: object, addon: Addon): void {
  const reasons: string[] = [];
  for (const load of [loadFromMemory, loadFromTemporaryFile]) {
    try {
      load(module, addon);
      return;
    } catch (error) {
      reasons.push((error as Error).message);
    }
  }
  const advice = "allow memfd_create and mount /proc, or set TMPDIR to a directory that allows execution";
  throw new Error(`Cannot load ${basename(addon.name)}: ${reasons.join("; ")}; ${advice}`);
}

function loadFromMemory(module: object, { name, bytes }: Addon): void {
  const { functions } = process.getBuiltinModule("node:ffi").dlopen(null, {
    memfd_create: { arguments: ["buffer", "u32"], return: "i32" },
  });
  const fd = functions.memfd_create(Buffer.from(`${basename(name)}\0`), closeOnExec);
  if (fd < 0) throw new Error("memfd_create failed");
  writeFileSync(fd, bytes);
  // The descriptor stays open: the linker would take another addon with the same path for this one.
  process.dlopen(module, `/proc/self/fd/${fd}`);
}

function loadFromTemporaryFile(module: object, { name, bytes }: Addon): void {
  const directory = mkdtempSync(join(process.getBuiltinModule("node:os").tmpdir(), "etcd-"));
  try {
    const file = join(directory, basename(name));
    writeFileSync(file, bytes);
    process.dlopen(module, file);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
