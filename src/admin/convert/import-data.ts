// The import of a stopped member, alone for /usr/lib/etcd/import-upstream-data or as a step of a conversion.

import { globSync, readFileSync } from "node:fs";
import { errorMessage } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { type ImportedMember, importAsOwner, memberTools } from "../../store/datadir/index.ts";
import { isReplacementUnfinished } from "../../store/datadir/layout/index.ts";
import { type StoreLog, withProgress } from "../backup/operation.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { checkMachine } from "../check-conf.ts";
import { inspectData } from "../data-state.ts";
import { AdminError } from "../error.ts";
import { MemberData } from "../restore/member-data.ts";
import type { Environment } from "../run-child.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { isFixedByDropIn } from "./drop-ins.ts";
import { formatConvertCommand, listEtcdUnits, toSettingsFile } from "./etcd-units.ts";
import { isAboutPaths, isUncertain, rejectFindings } from "./inspect.ts";
import { hasKeptProgram, listUpstreamUsers, recordUnits, releaseProgram } from "./kept-upstream.ts";
import { planPackagedUnit } from "./packaged-unit.ts";

export interface ImportOptions {
  readonly env: Environment;
  readonly storeLog: StoreLog;
}

/** The result also has a line for the operator. @throws {AdminError} */
export async function importData(
  { dataDir, walDir }: Settings,
  { config, storeLog }: Pick<ImportOptions, "storeLog"> & { readonly config: MachineConfig },
): Promise<ImportedMember & { readonly text: string }> {
  try {
    await new MemberData(dataDir, walDir, await config.findAccount()).prepare();
    const importing = importAsOwner({ dataDir, walDir }, memberTools({ stderr: storeLog }));
    const imported = await withProgress(importing, { log: storeLog, text: () => `importing ${dataDir}` });
    const { moved, keptAt } = imported;
    const text = `imported ${dataDir} at revision ${moved.revision}, with the same hash; the original is kept at ${keptAt.join(" and ")}`;
    return { ...imported, text };
  } catch (cause) {
    const state = (await isReplacementUnfinished(dataDir)) ? "which etcd completes at its start" : "which is unchanged";
    throw new AdminError(`cannot import ${dataDir}, ${state}: ${errorMessage(cause)}`, { cause });
  }
}

/** Records the units, and stops using upstream's program unless one other than this needs it. */
export async function finishImport(unit: string): Promise<undefined> {
  const units = await listEtcdUnits();
  await recordUnits(units);
  if ((await hasKeptProgram()) && (await listUpstreamUsers(units, unit)).length === 0) await releaseProgram();
}

/**
 * Imports the data of etcd.service only if the unit can serve the result as it is. It starts and stops nothing.
 * @returns a line for the operator
 * @throws {AdminError}
 */
export async function importIfStopped(options: ImportOptions): Promise<string> {
  const [settingsFile, convertCommand] = [toSettingsFile("etcd"), formatConvertCommand("etcd")];
  const config = await MachineConfig.read(settingsFile);
  const settings = await readMemberSettings(config);
  const { dataDir } = settings;
  const state = await inspectData(settings);
  if (state === "unfinished")
    return `an import or restore into ${dataDir} was interrupted; the next start of etcd completes it, or says what to do`;
  if (state === "upstream in use") {
    return `upstream etcd is still running on ${dataDir}. To convert it, on one member at a time: ${convertCommand}`;
  }
  if (state === "upstream" || state === "empty") {
    const { findings } = await checkMachine(settingsFile, options.env);
    rejectFindings(findings.filter((one) => isUncertain(one) || (state === "upstream" && isAboutPaths(one))));
    const change = findings.find((one) => isFixedByDropIn(one) && one.severity === "problem");
    if (change)
      throw new AdminError(`nothing was imported, as the unit needs a change (${change.text}): run ${convertCommand}`);
  }
  if (state !== "upstream") return `${dataDir} contains no upstream etcd data: nothing to do`;
  // In a chroot, systemd cannot tell whether the operator's unit starts upstream.
  if (
    config.unit.properties === undefined &&
    globSync("/etc/systemd/system/etcd.service{,.d/*.conf}").some(hasCommand)
  ) {
    throw new AdminError(`nothing was imported, as the unit cannot be checked: after the boot, run ${convertCommand}`);
  }
  await recordUnits(await listEtcdUnits());
  const { text } = await importData(settings, { ...options, config });
  await (await planPackagedUnit(await listEtcdUnits(), options.env))?.run();
  await finishImport("etcd");
  return text;
}

function hasCommand(path: string): boolean {
  return /^\s*ExecStart\s*=/m.test(readFileSync(path, "utf8"));
}
