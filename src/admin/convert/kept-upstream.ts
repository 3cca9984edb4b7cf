// What the packages preserve of upstream etcd: see packaging/keep-upstream.

import { readFile, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { hostDisk, pathExists } from "../../platform/host/index.ts";
import { findService, runSystemctl } from "../service.ts";

const directory = "/usr/lib/etcd-upstream";
/** While this file exists, /usr/bin/etcd runs the preserved program on upstream's data. */
const marker = `${directory}/in-use`;
export const keptUnitPath = "/etc/systemd/system/etcd.service";

export interface KeptUpstream {
  readonly hasProgram: boolean;
  /** Whether a distribution's unmodified unit is in effect, which the packaged one is going to replace. */
  readonly hasStandardUnit: boolean;
}

export async function findKeptUpstream(): Promise<KeptUpstream> {
  const read = (path: string): Promise<string | undefined> => readFile(path, "utf8").catch(() => undefined);
  const standard = await read(`${directory}/etcd.service`);
  const hasStandardUnit = standard !== undefined && standard === (await read(keptUnitPath));
  return { hasProgram: await pathExists(marker), hasStandardUnit };
}

/** Stops using these parts. Their copies stay, for the way back. */
export async function releaseUpstream(parts: Partial<KeptUpstream>): Promise<undefined> {
  const remove = (path: string): Promise<void> =>
    rm(path, { force: true }).then(() => hostDisk().syncDirectory(dirname(path)));
  if (parts.hasProgram) await remove(marker);
  // The operator may have edited the unit since it was found.
  if (!parts.hasStandardUnit || !(await findKeptUpstream()).hasStandardUnit) return;
  await remove(keptUnitPath);
  if ((await findService("etcd")) !== undefined) await runSystemctl(["daemon-reload"]);
}
