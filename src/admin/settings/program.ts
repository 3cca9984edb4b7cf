// Which implementation of etcd a unit starts. The file is read and not run, since it may belong to another account.

import { readFile, realpath } from "node:fs/promises";
import { join } from "node:path";
import { savedVariablePrefix } from "../../platform/base/index.ts";
import type { MachineConfig } from "./machine-config.ts";

export interface Program {
  readonly path: string;
  readonly kind: "appliance" | "upstream" | "script" | "missing";
}

const systemdPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin";

/** Undefined without a unit, or if its ExecStart= does not name etcd. */
export async function findProgram({ unit: { program }, service }: MachineConfig): Promise<Program | undefined> {
  return program === undefined ? undefined : inspectProgram(program, service.variables.get("PATH"));
}

export async function inspectProgram(name: string, searchPath: string = systemdPath): Promise<Program> {
  for (const path of name.includes("/") ? [name] : searchPath.split(":").map((directory) => join(directory, name))) {
    if ((await realpath(path).catch(() => "")) === process.execPath) return { path, kind: "appliance" };
    const bytes = await readFile(path).catch(() => undefined);
    if (bytes === undefined) continue;
    // The launchers and the single executable all contain this prefix.
    if (bytes.includes(savedVariablePrefix)) return { path, kind: "appliance" };
    return { path, kind: bytes.toString("latin1", 0, 4) === "\x7fELF" ? "upstream" : "script" };
  }
  return { path: name, kind: "missing" };
}
