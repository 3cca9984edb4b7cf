// Whether a running service has the settings and the program that a restart would give it. This compares the process
// with the files, so it needs no record of earlier commands, and also notices changes that were made by hand.

import { readFile, readlink } from "node:fs/promises";
import { splitPair } from "../platform/config/index.ts";
import { backupVariablePrefix } from "./backup/settings.ts";
import { ioFailure } from "./error.ts";
import { isBootstrapVariable } from "./init/operator-settings.ts";
import { MachineConfig } from "./settings/machine-config.ts";
import { findUnitName } from "./unit-name.ts";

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
  const config = await MachineConfig.read(settingsFile);
  const running = await inspectProcess(config);
  const common = { unit, isEnabled: config.unit.properties?.get("UnitFileState") === "enabled" };
  if (running === undefined) return { ...common, isRunning: false, changedSettings: [], isProgramReplaced: false };
  config.requireReadable();
  const changedSettings = compareSettings(running.variables, config.service.variables);
  return { ...common, isRunning: true, changedSettings, isProgramReplaced: running.program.endsWith(" (deleted)") };
}

export interface RunningProcess {
  readonly pid: string;
  readonly program: string;
  readonly words: readonly string[];
  readonly variables: Variables;
  readonly workingDirectory: string;
}

/** The unit's process; undefined if it has none. @throws {AdminError} */
export async function inspectProcess({ unit }: MachineConfig): Promise<RunningProcess | undefined> {
  try {
    const main = unit.properties?.get("MainPID") ?? "0";
    const pid = (await findEtcdBelow(main)) ?? main;
    const directory = `/proc/${pid}`;
    const readList = async (name: string) => (await readFile(`${directory}/${name}`, "utf8")).split("\0").slice(0, -1);
    return {
      pid,
      program: await readlink(`${directory}/exe`),
      words: (await readList("cmdline")).slice(1),
      variables: new Map((await readList("environ")).map(splitPair)),
      workingDirectory: await readlink(`${directory}/cwd`),
    };
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return undefined;
    throw ioFailure(`cannot inspect the running service: ${message}; run this command as root`, { cause });
  }
}

/** The main process may be a shell that waits for etcd. */
async function findEtcdBelow(pid: string): Promise<string | undefined> {
  const read = (name: string): Promise<string> => readFile(`/proc/${pid}/${name}`, "utf8").catch(() => "");
  if ((await read("comm")) === "etcd\n") return pid;
  const children = (await read(`task/${pid}/children`)).match(/\d+/g) ?? [];
  return (await Promise.all(children.map(findEtcdBelow))).find(Boolean);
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
