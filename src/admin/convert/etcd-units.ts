// Finds the units of this machine that run etcd, whatever their names are.

import { readdir, readFile, readlink } from "node:fs/promises";
import { basename } from "node:path";
import { parseServiceUnit, serviceFiles, splitPair } from "../../platform/config/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { type DataState, inspectData } from "../data-state.ts";
import { invalidArgument } from "../error.ts";
import { showServices } from "../service.ts";
import { inspectProcess, type RunningProcess } from "../service-state.ts";
import { MachineConfig } from "../settings/machine-config.ts";

export interface EtcdUnit {
  /** Without `.service`. */
  readonly name: string;
  readonly config: MachineConfig;
  readonly running: RunningProcess | undefined;
  /** Whether it runs, or starts at a boot. */
  readonly isInUse: boolean;
  /** Undefined if its settings cannot be read, and no process shows it. */
  readonly data: { readonly path: string; readonly state: DataState } | undefined;
}

/** The value of `--file` that selects this unit. */
export function toSettingsFile(name: string): string {
  return name === "etcd" ? serviceFiles[0]! : `${name}.service`;
}

/** Upstream's etcdctl may come first in PATH. */
export function formatConvertCommand(name: string): string {
  const word = /^[\w@.:-]+$/.test(name) ? `${name}.service` : `'${name}.service'`;
  return `/usr/bin/etcdctl cluster convert${name === "etcd" ? "" : ` --file ${word}`}`;
}

/** etcd.service is always the first. Other units count if they run etcd now, or have data. */
export async function listEtcdUnits(): Promise<EtcdUnit[]> {
  const names = new Set<string>();
  for (const lines of await showServices(["Id", "ExecStart", "MainPID"])) {
    const shown = new Map(lines.map(splitPair));
    const command = await readFile(`/proc/${shown.get("MainPID")}/comm`, "utf8").catch(() => "");
    if (command === "etcd\n" || parseServiceUnit(lines)?.words) names.add(basename(shown.get("Id")!, ".service"));
  }
  names.delete("etcd");
  const [main, ...others] = await Promise.all(["etcd", ...[...names].sort()].map(inspectUnit));
  const runsEtcd = async ({ running, data }: EtcdUnit): Promise<boolean> =>
    (data?.state ?? "empty") !== "empty" ||
    (await readFile(`/proc/${running?.pid}/comm`, "utf8").catch(() => "")) === "etcd\n";
  const matches = await Promise.all(others.map(runsEtcd));
  return [main!, ...others.filter((_, at) => matches[at])];
}

async function inspectUnit(name: string): Promise<EtcdUnit> {
  const config = await MachineConfig.read(toSettingsFile(name));
  const { properties, words } = config.unit;
  const running = await inspectProcess(config).catch(() => undefined);
  const readPath = async () => (words === undefined ? undefined : (await readMemberSettings(config)).dataDir);
  const path = (running && (await findOpenDataDir(running))) ?? (await readPath().catch(() => undefined));
  const state = path && (await inspectData({ dataDir: path, walDir: "" }).catch(() => undefined));
  const isEnabled = properties?.get("UnitFileState")?.startsWith("enabled") === true;
  const isInUse = isEnabled || /^(active|activating)$/.test(properties?.get("ActiveState") ?? "");
  return { name, config, running, isInUse, data: state ? { path, state } : undefined };
}

/** Upstream's process shows its data even if a script has computed its settings. */
async function findOpenDataDir({ pid }: RunningProcess): Promise<string | undefined> {
  const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => []);
  const paths = await Promise.all(descriptors.map((one) => readlink(`/proc/${pid}/fd/${one}`).catch(() => "")));
  return paths.map((path) => /^(.+)\/member\/snap\/db$/s.exec(path)?.[1]).find(Boolean);
}

/**
 * The unit that a conversion means if the operator names none. A distribution's package starts an etcd.service, which
 * is disabled and unused if another unit runs the member.
 * @throws {AdminError} if that is not clear
 */
export function chooseUnit(units: readonly Pick<EtcdUnit, "name" | "isInUse" | "data">[]): string {
  const withData = units.filter(({ data }) => data?.state !== "empty" && data?.state !== "proxy");
  const inUse = withData.filter(({ isInUse }) => isInUse);
  const names = (inUse.length > 0 ? inUse : withData).map(({ name }) => name);
  if (names.length <= 1) return names[0] ?? "etcd";
  if (inUse[0]?.name === "etcd") return "etcd";
  throw invalidArgument(
    `several units run etcd; choose one: ${names.map((one) => `--file ${one}.service`).join(", ")}`,
  );
}
