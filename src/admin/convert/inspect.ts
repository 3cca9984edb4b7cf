// What a conversion finds on this machine, and the checks that need no running cluster. Nothing is changed here.

import { readdir, stat, statfs } from "node:fs/promises";
import { join, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type Finding, humanBytes } from "../../platform/base/index.ts";
import { describeSource, type RunResolution, type Settings } from "../../platform/config/index.ts";
import { findStoreDisk, memberPaths } from "../../store/datadir/layout/index.ts";
import { resolveMemberSettings } from "../certs/host-settings.ts";
import { AdminError } from "../error.ts";
import type { RunningProcess } from "../service-state.ts";
import { formatFindings } from "../settings/check-startable.ts";
import { MachineConfig } from "../settings/machine-config.ts";

/** Whether the finding means that the next start may get other settings than those that were checked. */
export function isUncertain({ code = "" }: Finding): boolean {
  return /^(unit-settings-computed|unit-not-reloaded|settings-file-missing|data-dir-(conflict|doubtful))$/.test(code);
}

/** Whether the finding infers from the unit that its sandbox denies a path. A running upstream disproves that. */
export function isAboutPaths({ code }: Finding): boolean {
  return code === "sandbox-hides" || code === "sandbox-read-only";
}

/** @throws {AdminError} if there is any */
export function rejectFindings(findings: readonly Finding[]): void {
  if (findings.length === 0) return;
  throw new AdminError(
    ["nothing was changed, as the appliance may not serve this member:", ...formatFindings({ findings })].join("\n"),
  );
}

/** With another value of these, it would be another member, or its clients and peers could not connect. */
const essential = /^(name|proxy|forceNewCluster|authToken)$|(Dir|Urls|File|CertAuth|AutoTls)$/;
const irrelevant = /^(initialCluster|importUpstreamData|configFile)/;

/**
 * Compares the settings of upstream's process with those of the next start.
 * @returns the harmless differences
 * @throws {AdminError} for the others
 */
export async function compareWithRunning(running: RunningProcess, next: RunResolution): Promise<string[]> {
  const unit = { ...running, files: [] };
  let config = await MachineConfig.read("", unit);
  // With a configuration file, upstream ignores all flags and variables.
  const file = config.configFile?.path;
  if (file) config = await MachineConfig.read("", { ...unit, variables: new Map(), words: ["--config-file", file] });
  const now = await resolveMemberSettings(config);
  const names = Object.keys(next.provenance) as (keyof Settings)[];
  const read = ({ settings }: RunResolution, name: keyof Settings): unknown =>
    name.endsWith("Dir") && settings[name] ? resolve(String(settings[name])) : settings[name];
  const changed = names.filter(
    (name) => !irrelevant.test(name) && !isDeepStrictEqual(read(now, name), read(next, name)),
  );
  const describe = (name: keyof Settings): string => {
    const [from, to] = [now, next].map((one) =>
      /(Dir|File)$/.test(name) ? one.settings[name] : one.provenance[name].given,
    );
    const { flag, source } = next.provenance[name];
    return `--${flag} changes from "${from}" to "${to}" (${describeSource(source)})`;
  };
  const conflicts = changed.filter((name) => essential.test(name)).map(describe);
  if (conflicts.length === 0) return changed.map(describe);
  const remedy = "Give the service the values of the running process, and change them after the conversion.";
  throw new AdminError(
    ["nothing was changed, as the next start would differ from the running etcd:", ...conflicts, remedy].join("\n"),
  );
}

/** A member preallocates two WAL files. */
const spareBytes = 128 * 1024 ** 2;

/** The import builds a copy on the disk of the store, and then moves its WAL to the WAL's disk. @throws {AdminError} */
export async function requireSpace({ dataDir, walDir }: Settings): Promise<void> {
  const { wal, upstreamStore } = memberPaths(dataDir, walDir);
  const logs = (await readdir(wal).catch(() => [])).filter((name) => name.endsWith(".wal"));
  const sizes = await Promise.all(
    logs.map((name) =>
      stat(join(wal, name)).then(
        ({ size }) => size,
        () => 0,
      ),
    ),
  );
  const walBytes = sizes.reduce((sum, size) => sum + size, spareBytes);
  const needs = new Map([[await findStoreDisk(dataDir), walBytes + (await stat(upstreamStore)).size]]);
  if (logs.length > 0) needs.set(wal, walBytes);
  for (const [path, bytes] of needs) {
    const { bavail, bsize } = await statfs(path);
    if (bavail * bsize >= bytes) continue;
    const text = `the import needs ${humanBytes(bytes)} in ${path}, which has ${humanBytes(bavail * bsize)} free`;
    throw new AdminError(`${text}: free some space, or run etcdctl defrag first`);
  }
}
