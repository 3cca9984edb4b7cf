// What the packages preserve of upstream etcd, and who still needs it: see packaging/keep-upstream.

import { glob, readdir, readlink, rename, rm, symlink } from "node:fs/promises";
import { join } from "node:path";
import { makeDurableDirectory, pathExists, syncDirectory } from "../../platform/host/index.ts";
import { inspectData } from "../data-state.ts";
import type { EtcdUnit } from "./etcd-units.ts";

export const keptDirectory = "/usr/lib/etcd-upstream";
/** While this file exists, /usr/bin/etcd runs the preserved program on upstream's data. */
const marker = `${keptDirectory}/in-use`;
/** A link for each unit that is not the package's, with the unit's name, to its data directory. */
const records = `${keptDirectory}/units`;

export function hasKeptProgram(): Promise<boolean> {
  return pathExists(marker);
}

/** The packaged units set this variable, with which the launcher never starts upstream. */
export function isPackaged({ config }: Pick<EtcdUnit, "config">): boolean {
  return config.unit.variables.has("SETTINGS_FILES");
}

/** Brings the records up to date. A unit whose directory is unknown at present keeps its record. */
export async function recordUnits(units: readonly EtcdUnit[]): Promise<void> {
  for (const unit of units) {
    const record = join(records, `${unit.name}.service`);
    if (isPackaged(unit)) await rm(record, { force: true });
    else if (unit.data !== undefined && unit.config.unit.properties !== undefined) {
      await makeDurableDirectory(records, { mode: 0o755 });
      await rm(`${keptDirectory}/unit.new`, { force: true });
      await symlink(unit.data.path, `${keptDirectory}/unit.new`);
      await rename(`${keptDirectory}/unit.new`, record);
      await syncDirectory(records);
    }
  }
}

/**
 * Names the units and processes that may still need the preserved program.
 * @param except - The unit that is being converted.
 */
export async function listUpstreamUsers(units: readonly EtcdUnit[], except: string): Promise<string[]> {
  const directories = new Map<string, string>();
  for (const name of await readdir(records).catch(() => [])) directories.set(name, await readlink(join(records, name)));
  for (const { name, data } of units.filter((one) => !isPackaged(one))) {
    if (data !== undefined) directories.set(`${name}.service`, data.path);
  }
  directories.delete(`${except}.service`);
  const users: string[] = [];
  for (const [name, dataDir] of directories) {
    const state = await inspectData({ dataDir, walDir: "" }).catch(() => "unknown");
    // A recorded directory that looks empty may be on a disk that is not mounted.
    if (state !== "member" && state !== "proxy" && (state !== "empty" || name !== "etcd.service")) users.push(name);
  }
  const known = units.map(({ running }) => `/proc/${running?.pid}`);
  for await (const directory of glob("/proc/[0-9]*")) {
    // /usr/bin/etcd is a script now, so a process with that program has run since before the installation.
    const program = await readlink(`${directory}/exe`).catch(() => "");
    if (!known.includes(directory) && /^\/usr\/(bin|lib\/etcd-upstream)\/etcd\b/.test(program)) {
      users.push(`process ${directory.slice("/proc/".length)}`);
    }
  }
  return users;
}

/** After this, upstream's data that is restored later does not start an outdated server. The copy stays. */
export async function releaseProgram(): Promise<void> {
  await rm(marker, { force: true });
  await syncDirectory(keptDirectory);
}
