// Whether the unit can start this program at all, whatever its settings are.
import { lstat } from "node:fs/promises";
import type { MachineConfig } from "../../admin/settings/machine-config.ts";
import { findProgram } from "../../admin/settings/program.ts";
import type { Finding } from "../../platform/base/index.ts";
import { finding } from "./catalog.ts";

const about = "etcd.service";
/** How systemd prints a SystemCallErrorNumber= that is not set, before and since version 247. */
const killingActions = ["0", "2147483646", "kill"];
const managedDirectories = { StateDirectory: "/var/lib/etcd", LogsDirectory: "/var/log/etcd" };

export async function examineUnit(config: MachineConfig): Promise<Finding[]> {
  const { properties, words } = config.unit;
  const get = (name: string): string => properties?.get(name) ?? "";
  const program = await findProgram(config);
  const findings = [
    ...config.unreadable.map(({ path, reason }) => finding("settings-file-unreadable", path, { reason })),
    ...config.missing.map((path) => finding("settings-file-missing", path)),
  ];
  if (words === undefined || program?.kind === "script") findings.push(finding("unit-settings-computed", about));
  if (get("NeedDaemonReload") === "yes") findings.push(finding("unit-not-reloaded", about));
  if (program?.kind === "upstream" || program?.kind === "missing") {
    findings.push(finding("unit-program-differs", about, { path: program.path }));
  }
  const isJitless = config.service.variables.get("APPLIANCE_NODE_OPTIONS")?.includes("--jitless");
  if (get("MemoryDenyWriteExecute") === "yes" && !isJitless) findings.push(finding("sandbox-forbids-jit", about));
  if (/\w/.test(get("SystemCallFilter")) && killingActions.includes(get("SystemCallErrorNumber"))) {
    findings.push(finding("sandbox-kills", about));
  }
  for (const [property, path] of Object.entries(managedDirectories)) {
    // With DynamicUser=, systemd creates the link itself.
    if (get(property) !== "etcd" || get("DynamicUser") === "yes") continue;
    const stats = await lstat(path).catch(() => undefined);
    if (stats?.isSymbolicLink()) findings.push(finding("unit-directory-linked", about, { path, property }));
  }
  return findings;
}
