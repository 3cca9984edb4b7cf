// The import of a stopped member, alone for /usr/lib/etcd/import-upstream-data or as a step of a conversion.

import { globSync, readFileSync } from "node:fs";
import { errorMessage } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { importAsOwner, memberTools } from "../../store/datadir/index.ts";
import { isReplacementUnfinished } from "../../store/datadir/layout/index.ts";
import type { StoreLog } from "../backup/operation.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { inspectData } from "../data-state.ts";
import { AdminError } from "../error.ts";
import { MemberData } from "../restore/member-data.ts";
import type { Environment } from "../run-child.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { isFixedByDropIn } from "./drop-ins.ts";
import { inspectFutureUnit } from "./future-unit.ts";
import { isUncertain, rejectFindings } from "./inspect.ts";
import { findKeptUpstream, releaseUpstream } from "./kept-upstream.ts";

export interface ImportOptions {
  readonly settingsFile: string;
  readonly env: Environment;
  readonly storeLog: StoreLog;
}

/** Upstream's etcdctl may come first in PATH. */
export const convertCommand = "/usr/bin/etcdctl cluster convert";

/** @returns the revision of the data, and a line for the operator @throws {AdminError} */
export async function importData(
  { dataDir, walDir }: Settings,
  { config, storeLog }: Pick<ImportOptions, "storeLog"> & { readonly config: MachineConfig },
): Promise<{ readonly revision: number; readonly text: string }> {
  try {
    await new MemberData(dataDir, walDir, await config.findAccount()).prepare();
    const { moved, keptAt } = await importAsOwner({ dataDir, walDir }, memberTools({ stderr: storeLog }));
    const text = `imported ${dataDir} at revision ${moved.revision}, with the same hash; the original is kept at ${keptAt.join(" and ")}`;
    return { revision: Number(moved.revision), text };
  } catch (cause) {
    const state = (await isReplacementUnfinished(dataDir)) ? "which etcd completes at its start" : "which is unchanged";
    throw new AdminError(`cannot import ${dataDir}, ${state}: ${errorMessage(cause)}`, { cause });
  }
}

/**
 * Ends the installation of a package. While the service can start upstream, its data is imported only if the settings
 * request that.
 * @returns a line for the operator
 * @throws {AdminError}
 */
export async function finishInstallation(options: ImportOptions): Promise<string> {
  const kept = await findKeptUpstream();
  if (!kept.hasProgram && !kept.hasStandardUnit) return importIfStopped(options);
  const config = await MachineConfig.read(options.settingsFile);
  const settings = await readMemberSettings(config);
  const state = await inspectData(settings);
  if (state.startsWith("upstream") && !settings.importUpstreamData) {
    return `upstream etcd stays in use for ${settings.dataDir}. To convert it, on one member at a time: ${convertCommand}`;
  }
  if (state === "proxy" || (state === "empty" && isUnused(config, settings))) {
    // There is nothing to convert. Another unit may still need the program.
    await releaseUpstream({ hasStandardUnit: kept.hasStandardUnit });
  } else if (state === "upstream in use") {
    await releaseUpstream(kept);
  }
  return importIfStopped(options);
}

/** Whether nothing suggests a member whose disk is not mounted, or whose settings upstream reads in another way. */
function isUnused({ unit }: MachineConfig, { dataDir, initialAdvertisePeerUrls }: Settings): boolean {
  const isAlone = initialAdvertisePeerUrls.every(({ href }) => href.startsWith("http://localhost:"));
  return unit.properties?.get("MainPID") === "0" && dataDir.startsWith("/var/lib/etcd/") && isAlone;
}

/**
 * Imports only if the unit can serve the result as it is. It starts and stops nothing.
 * @returns a line for the operator
 * @throws {AdminError}
 */
export async function importIfStopped(options: ImportOptions): Promise<string> {
  const config = await MachineConfig.read(options.settingsFile);
  const settings = await readMemberSettings(config);
  const { dataDir } = settings;
  const state = await inspectData(settings);
  if (state === "unfinished")
    return `an import or restore into ${dataDir} was interrupted; the next start of etcd completes it, or says what to do`;
  if (state === "upstream in use") {
    return `upstream etcd is still running on ${dataDir}. To convert it, on one member at a time: ${convertCommand}`;
  }
  if (state === "upstream" || state === "empty") {
    const { findings } = await inspectFutureUnit(config, options);
    rejectFindings(findings.filter(isUncertain));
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
  const { text } = await importData(settings, { ...options, config });
  await releaseUpstream(await findKeptUpstream());
  return text;
}

function hasCommand(path: string): boolean {
  return /^\s*ExecStart\s*=/m.test(readFileSync(path, "utf8"));
}
