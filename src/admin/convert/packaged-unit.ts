// The packaged unit replaces only a distribution's own, and only where that changes nothing for the member. Every other
// unit goes on to run the appliance as it ran upstream.

import { lstat, readFile, rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { replaceFile, syncDirectory } from "../../platform/host/index.ts";
import { checkMachine } from "../check-conf.ts";
import { packagedUnitDirectory } from "../hidden-units.ts";
import type { Environment } from "../run-child.ts";
import { runSystemctl } from "../service.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { type DropIn, writeDropIns } from "./drop-ins.ts";
import { type EtcdUnit, toSettingsFile } from "./etcd-units.ts";
import { keptDirectory } from "./kept-upstream.ts";
import { listServiceLines, listUnitFiles, readServiceLines, withUnit } from "./trial-unit.ts";

export const keptUnitPath = "/etc/systemd/system/etcd.service";
const ownDropIns = ["00-no-cpu-weight.conf", "00-working-directory.conf", "10-name-of-host.conf", "zz-appliance.conf"];

export interface UnitReplacement {
  /** The [Service] lines of the result. */
  readonly lines: readonly string[];
  run(): Promise<void>;
  /** Also after `run` has failed. */
  undo(): Promise<void>;
}

/** The text of the unit in effect, if that is the unmodified one of a distribution: see packaging/keep-upstream. */
export async function readStandardUnit(): Promise<string | undefined> {
  const read = (path: string): Promise<string | undefined> => readFile(path, "utf8").catch(() => undefined);
  const standard = await read(`${keptDirectory}/etcd.service`);
  return standard === (await read(keptUnitPath)) ? standard : undefined;
}

/**
 * @param units - All that run etcd. The packaged unit would close /var/lib/etcd to the others.
 * @returns undefined if etcd.service stays as it is
 */
export async function planPackagedUnit(
  units: readonly EtcdUnit[],
  env: Environment,
): Promise<UnitReplacement | undefined> {
  const { config } = units[0]!;
  const standard = await readStandardUnit();
  if (standard === undefined || units.length > 1) return undefined;
  const [fragment, ...dropIns] = listUnitFiles(config);
  if (fragment !== keptUnitPath || config.unit.properties?.get("NeedDaemonReload") !== "no") return undefined;
  // Those in service.d apply to every service, and so to the packaged one on any machine.
  const isOwn = (path: string) => ownDropIns.includes(basename(path)) || basename(dirname(path)) === "service.d";
  const added = await readServiceLines(dropIns, "etcd");
  if (!dropIns.every(isOwn) || added.includes("ExecStart=")) return undefined;
  if (!(await ownsDirectories(config))) return undefined;
  const carried = carryDefaults(listServiceLines(standard, "etcd")).filter(({ path }) => !dropIns.includes(path));
  const packaged = await readServiceLines([`${packagedUnitDirectory}/etcd.service`], "etcd");
  const lines = [...packaged, ...carried.flatMap((dropIn) => dropIn.lines), ...added];
  if (!(await withUnit(lines, (name) => isEquivalent(`${name}.service`, { config, env })))) return undefined;
  let restore: (() => Promise<void>) | undefined;
  return {
    lines,
    async run() {
      if ((await readStandardUnit()) === undefined) throw new Error(`${keptUnitPath} has changed meanwhile`);
      restore = await writeDropIns(carried);
      await rm(keptUnitPath);
      await syncDirectory(dirname(keptUnitPath));
      await runSystemctl(["daemon-reload"]);
    },
    async undo() {
      if (restore === undefined) return;
      await replaceFile(keptUnitPath, standard, { mode: 0o644 });
      await restore();
    },
  };
}

/** systemd gives these to the packaged unit's account, with their content, and rejects a link. */
async function ownsDirectories(config: MachineConfig): Promise<boolean> {
  const { uid } = await config.findAccount();
  const found = await Promise.all(["/var/lib/etcd", "/var/log/etcd"].map((path) => lstat(path).catch(() => undefined)));
  return found.every((stats) => stats === undefined || (stats.isDirectory() && stats.uid === uid));
}

/** Debian's unit names the member after the host. Fedora's finds the data relative to its working directory. */
function carryDefaults(lines: readonly string[]): DropIn[] {
  const name = lines.filter((line) => line === "Environment=ETCD_NAME=%H");
  const directory = lines.flatMap((line) =>
    /^WorkingDirectory=/.test(line) ? [line, "Environment=ETCD_DATA_DIR="] : [],
  );
  return [
    { path: `${keptUnitPath}.d/10-name-of-host.conf`, lines: name, loosening: [] },
    { path: `${keptUnitPath}.d/00-working-directory.conf`, lines: directory, loosening: [] },
  ].filter((dropIn) => dropIn.lines.length > 0);
}

/** Whether the member has the same settings in this unit, and no further fault. */
async function isEquivalent(
  unitFile: string,
  { config, env }: { readonly config: MachineConfig; readonly env: Environment },
): Promise<boolean> {
  const [now, next] = await Promise.all([config, await MachineConfig.read(unitFile)].map((one) => one.resolve()));
  if (!now!.resolution || !isDeepStrictEqual(now!.resolution.settings, next!.resolution?.settings)) return false;
  const listFaults = async (file: string): Promise<string[]> =>
    (await checkMachine(file, env)).findings.flatMap(({ severity, code = "" }) => (severity === "problem" ? code : []));
  const present = await listFaults(toSettingsFile("etcd"));
  return (await listFaults(unitFile)).every((code) => present.includes(code));
}
