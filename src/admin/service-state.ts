// Whether a running service has the settings and the program that a restart would give it. This compares the process
// with the files, so it needs no record of earlier commands, and also notices changes that were made by hand.

import { readFile, readlink } from "node:fs/promises";
import { readServiceFile, readServiceSettings, splitPair } from "../platform/config/index.ts";
import { backupVariablePrefix } from "./backup/settings.ts";
import { ioFailure } from "./error.ts";
import { isBootstrapVariable } from "./init/operator-settings.ts";
import { findUnitName, readUnit, showUnit } from "./service.ts";

export interface ServiceState {
  readonly unit: string;
  readonly isEnabled: boolean;
  readonly isRunning: boolean;
  /** The variables whose values in the files differ from those of the running process. */
  readonly changedSettings: readonly string[];
  /** Whether a package has replaced the program since the process started. */
  readonly isProgramReplaced: boolean;
}

type Variables = ReadonlyMap<string, string>;

/** Undefined for a settings file that no unit reads. @throws {AdminError} */
export async function readServiceState(settingsFile: string): Promise<ServiceState | undefined> {
  const unit = findUnitName(settingsFile);
  if (unit === undefined) return undefined;
  const properties = new Map((await showUnit(unit, ["MainPID", "UnitFileState"])).map(splitPair));
  const running = await inspectProcess(Number(properties.get("MainPID") ?? 0));
  const common = { unit, isEnabled: properties.get("UnitFileState") === "enabled" };
  if (running === undefined) return { ...common, isRunning: false, changedSettings: [], isProgramReplaced: false };
  const definition = await readUnit(unit);
  const files = await Promise.all((definition?.files ?? []).map((path) => readServiceFile(path, readFile)));
  const changedSettings = compareSettings(running.variables, readServiceSettings(files, definition).variables);
  return { ...common, isRunning: true, changedSettings, isProgramReplaced: running.isReplaced };
}

async function inspectProcess(pid: number): Promise<{ variables: Variables; isReplaced: boolean } | undefined> {
  try {
    const variables = new Map((await readFile(`/proc/${pid}/environ`, "utf8")).split("\0").map(splitPair));
    return { variables, isReplaced: (await readlink(`/proc/${pid}/exe`)).endsWith(" (deleted)") };
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return undefined;
    throw ioFailure(`cannot inspect the running service: ${message}; run this command as root`, { cause });
  }
}

function compareSettings(running: Variables, configured: Variables): string[] {
  const needsRestart = (name: string): boolean =>
    /^(ETCD_\w+|DAEMON_ARGS)$/.test(name) &&
    !name.startsWith(backupVariablePrefix) &&
    !isBootstrapVariable(name) &&
    name !== "ETCD_IMPORT_UPSTREAM_DATA";
  const names = [...new Set([...running.keys(), ...configured.keys()])].filter(needsRestart);
  return names.filter((name) => (running.get(name) ?? "") !== (configured.get(name) ?? "")).sort();
}
