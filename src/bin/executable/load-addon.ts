import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { createMemoryFile } from "../../platform/base/memfd.ts";

interface Addon {
  readonly name: string;
  readonly bytes: Buffer;
}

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
  process.dlopen(module, createMemoryFile(basename(name), bytes));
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
