// The last step of the packages' scripts: records the units that run etcd, and tells the operator what is left to do.

import { errorMessage } from "../../platform/base/index.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { examineUnits } from "../doctor/examine-units.ts";
import { findProgram } from "../settings/program.ts";
import { type EtcdUnit, formatConvertCommand, listEtcdUnits } from "./etcd-units.ts";
import { type ImportOptions, importIfStopped } from "./import-data.ts";
import { hasKeptProgram, isPackaged, recordUnits } from "./kept-upstream.ts";
import { planPackagedUnit, readStandardUnit } from "./packaged-unit.ts";

/** @returns lines for the operator */
export async function finishInstallation(options: ImportOptions): Promise<string[]> {
  const found = await listEtcdUnits();
  await recordUnits(found);
  const imported = await finishMainUnit(found, options).catch((error: unknown) => [errorMessage(error)]);
  const units = await listEtcdUnits();
  await recordUnits(units);
  const isStandard = (await readStandardUnit()) !== undefined;
  const hidden = (await examineUnits()).filter(({ about }) => about !== "etcd.service" || !isStandard);
  return [
    ...imported,
    ...describeUpstream(units),
    ...describeRestart(units),
    ...hidden.map(({ text, remedy }) => `${text}; ${remedy}`),
  ];
}

/** While etcd.service can start upstream, its data is imported only if the settings request that. */
async function finishMainUnit(units: readonly EtcdUnit[], options: ImportOptions): Promise<string[]> {
  const main = units[0]!;
  const { config, data, running } = main;
  if (data?.state === "upstream in use" || data?.state === "member") return [];
  const settings = await readMemberSettings(config);
  if (data?.state === "upstream" || data?.state === "unfinished") {
    const isKept = (await hasKeptProgram()) && !isPackaged(main);
    const startsUpstream = (await findProgram(config))?.kind === "upstream" || (isKept && !settings.importUpstreamData);
    return startsUpstream && data.state === "upstream" ? [] : [await importIfStopped(options)];
  }
  // A member's disk may not be mounted, or upstream may read its settings in another way.
  const isAlone = settings.initialAdvertisePeerUrls.every(({ href }) => href.startsWith("http://localhost:"));
  const isUnused = running === undefined && settings.dataDir.startsWith("/var/lib/etcd/") && isAlone;
  if (data?.state === "proxy" || isUnused) await (await planPackagedUnit(units, options.env))?.run();
  return [];
}

/** A unit that is neither running nor enabled is named only if there is no other. */
function describeUpstream(units: readonly EtcdUnit[]): string[] {
  const upstream = units.filter(({ data }) => data?.state.startsWith("upstream"));
  const inUse = upstream.filter(({ isInUse }) => isInUse);
  return (inUse.length > 0 ? inUse : upstream).map(
    ({ name, data }) =>
      `${name}.service has upstream's data in ${data!.path}. To convert it, on one member at a time: ${formatConvertCommand(name)}`,
  );
}

function describeRestart(units: readonly EtcdUnit[]): string[] {
  const outdated = units.filter(({ running }) => running?.program.startsWith("/usr/lib/etcd/"));
  const names = outdated.map(({ name }) => `${name}.service`);
  if (names.length === 0) return [];
  return [
    `not restarted, still running the previous version: ${names.join(" ")}`,
    "restart one member at a time, and the next one only when all are healthy:",
    ...names.map((name) => `  systemctl restart ${name}`),
    "  etcdctl endpoint health --cluster",
  ];
}
