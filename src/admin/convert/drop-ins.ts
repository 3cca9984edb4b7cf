// The changes that the units need before the appliance can run in them. An installer's own files are never edited.

import { readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import { makeDurableDirectory, replaceFile } from "../../platform/host/index.ts";
import { AdminError } from "../error.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { readUnit, runSystemctl } from "../service.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import { inspectProgram } from "../settings/program.ts";
import { listUnitFiles, readServiceLines } from "./trial-unit.ts";

export interface DropIn {
  readonly path: string;
  readonly lines: readonly string[];
  /** The lines that give the service more rights. */
  readonly loosening: readonly string[];
}

/** What Node.js cannot run without, by the finding of `etcd --check-config`. */
const sandboxFixes: Readonly<Record<string, string>> = {
  "sandbox-forbids-jit": "MemoryDenyWriteExecute=no",
  "sandbox-kills": "SystemCallErrorNumber=EPERM",
};

export function isFixedByDropIn({ code = "" }: Finding): boolean {
  return code in sandboxFixes || code === "unit-program-differs";
}

/** Drop-ins apply in the order of their names, and this one has to follow the override.conf of `systemctl edit`. */
export function dropInPath(unit: string): string {
  return `/etc/systemd/system/${unit}.service.d/zz-appliance.conf`;
}

interface DropInNeeds {
  readonly unit: string;
  readonly findings: readonly Finding[];
  readonly closedApis: readonly string[];
}

/** @throws {AdminError} */
export async function planDropIns(
  config: MachineConfig,
  { unit, findings, closedApis }: DropInNeeds,
): Promise<DropIn[]> {
  const loosening = findings.flatMap(({ code = "" }) => sandboxFixes[code] ?? []);
  const command = findings.some(({ code }) => code === "unit-program-differs")
    ? replaceProgram(await readServiceLines(listUnitFiles(config), unit), {
        from: config.unit.program!,
        to: await findOwnProgram(),
      })
    : [];
  const member = { path: dropInPath(unit), lines: [...command, ...closedApis, ...loosening], loosening };
  const backups = unit === "etcd" ? await planBackupAccount(config) : [];
  return [member, ...backups].filter(({ lines }) => lines.length > 0);
}

/**
 * Repeats the unit's ExecStart= with another program. It uses the text, because `systemctl show` loses the quotes.
 * @throws {AdminError}
 */
export function replaceProgram(
  serviceLines: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): string[] {
  const command = serviceLines.flatMap((line) => /^ExecStart\s*=\s*(.*)/.exec(line)?.[1] ?? []).at(-1) ?? "";
  const word = new RegExp(`(?<=^[-@:+!]*|[\\s"'])${RegExp.escape(from)}(?=$|[\\s"'])`);
  if (!word.test(command)) throw new AdminError(`cannot find ${from} in the unit's ExecStart=: change it to ${to}`);
  return ["ExecStart=", `ExecStart=${command.replace(word, to)}`];
}

/** @throws {AdminError} */
export async function findOwnProgram(): Promise<string> {
  for (const path of ["/usr/bin/etcd", join(dirname(process.execPath), "etcd")]) {
    if ((await inspectProgram(path)).kind === "appliance") return path;
  }
  throw new AdminError("/usr/bin/etcd is not the appliance: install its package first");
}

/** The backups read the member's settings, certificates and data directory, so they need its account. */
async function planBackupAccount({ unit: { properties } }: MachineConfig): Promise<DropIn[]> {
  const user = properties?.get("User") || "root";
  // Root has no capabilities in these units, but the member may rely on reading the files of other users.
  const capability = user === "root" ? ["CapabilityBoundingSet=CAP_DAC_READ_SEARCH"] : [];
  const lines = [`User=${user}`, `Group=${properties?.get("Group") ?? ""}`, ...capability];
  const hidden = await findHiddenUnits();
  const dropIns: DropIn[] = [];
  for (const unit of user === "etcd" ? [] : ["etcd-backup", "etcd-backup-changes"]) {
    if (hidden.has(`${unit}.service`) || (await readUnit(unit))?.properties?.get("User") !== "etcd") continue;
    dropIns.push({ path: dropInPath(unit), lines, loosening: lines });
  }
  return dropIns;
}

/** Writes all or none. @returns a function that restores the former files */
export async function writeDropIns(dropIns: readonly DropIn[]): Promise<() => Promise<void>> {
  const former = await Promise.all(dropIns.map(({ path }) => readFile(path, "utf8").catch(() => "")));
  const write = async (texts: readonly string[]): Promise<void> => {
    for (const [at, { path }] of dropIns.entries()) {
      await makeDurableDirectory(dirname(path), { mode: 0o755 });
      await (texts[at] ? replaceFile(path, texts[at], { mode: 0o644 }) : rm(path, { force: true }));
    }
    await runSystemctl(["daemon-reload"]);
  };
  const title = "# Written by etcdctl cluster convert.";
  const texts = dropIns.map(({ lines }, at) => `${[former[at] || title, "[Service]", ...lines].join("\n")}\n`);
  await write(texts).catch(async (error: unknown) => {
    await write(former).catch(() => undefined);
    throw error;
  });
  return () => write(former);
}
