import { chmod, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { errorMessage } from "../../../platform/base/index.ts";
import { makeDurableDirectory, pathExists, rejectUntrustedLinks } from "../../../platform/host/index.ts";
import { isOccupied, listPinned } from "./disks.ts";
import { isReplacementUnfinished } from "./exchange-journal.ts";
import { dataDirLockName } from "./lock.ts";
import { dataNames } from "./owned-directory.ts";
import { memberPaths } from "./paths.ts";

/** Only the owner may access a data directory. */
export const dataDirMode = 0o700;
/** The top-level names that etcd or the file system creates. */
const knownNames: ReadonlySet<string> = new Set(["member", "proxy", "fixtures", "lost+found"]);
/** Files created by importing the data of upstream etcd or by a restore, including the kept originals. */
const importName = /^(imported(\.partial)?|REPLACING(\.copy)?|(member|proxy)\.(official|before|removed)-.*)$/;
/** The directory in which an import builds the new member. */
export const importedName = "imported";
/** The maximum number of unknown entries that a report lists. */
const foreignNamesMax = 32;

/** The content of a data directory before a member starts. */
export interface DataDirReport {
  /** Whether the directory already existed. */
  readonly existed: boolean;
  /** The directory's mode in octal, such as "755", if its group or others have access. */
  readonly looseMode: string | undefined;
  /** Top-level entries not created by etcd, sorted, at most 32. */
  readonly foreignNames: readonly string[];
  /**
   * What the directory contains: no member ("empty"), a member of the appliance ("member"), a member of upstream etcd
   * with its bbolt file member/snap/db ("upstream"), or the state of `--proxy` mode ("proxy").
   */
  readonly holds: "empty" | "member" | "upstream" | "proxy";
  /** One line for the operator if the appliance cannot use the content as it is; otherwise undefined. */
  readonly notice: string | undefined;
}

async function detectContent(dataDir: string): Promise<DataDirReport["holds"]> {
  if (await isReplacementUnfinished(dataDir)) return "member";
  // This throws for a link to a missing disk, which must not be mistaken for the empty directory of a new member.
  await listPinned(dataDir);
  if (await isOccupied(join(dataDir, "member"))) {
    if (await isOccupied(memberPaths(dataDir).store)) return "member";
    return (await pathExists(memberPaths(dataDir).upstreamStore)) ? "upstream" : "member";
  }
  return (await pathExists(join(dataDir, "proxy"))) ? "proxy" : "empty";
}

/**
 * Creates the directory (mode 0700), durably, if it is missing, and describes its content. Loose permissions of an
 * existing one are reported, not changed: they may be intended.
 * @throws {Error} If it cannot be created or read; one line that names setting and path.
 */
export function prepareDataDir(dataDir: string): Promise<DataDirReport> {
  return withDataDirError(dataDir, async () => {
    // A server that runs as root may be given a directory in which the service's account could have planted links.
    await rejectUntrustedLinks(dataDir, dataNames);
    const report = await contentReport(dataDir);
    if (report !== undefined) return report;
    await makeDurableDirectory(dataDir, { mode: dataDirMode });
    // The umask may have removed bits that the owner needs; it never adds any.
    await chmod(dataDir, dataDirMode);
    return missing;
  });
}

/**
 * Returns what `prepareDataDir` would find; creates and changes nothing.
 * @throws {Error} If it cannot be read; one line that names setting and path.
 */
export function inspectDataDir(dataDir: string): Promise<DataDirReport> {
  return withDataDirError(dataDir, async () => (await contentReport(dataDir)) ?? missing);
}

const missing: DataDirReport = {
  existed: false,
  looseMode: undefined,
  foreignNames: [],
  holds: "empty",
  notice: undefined,
};

/** Returns undefined if the directory does not exist. */
async function contentReport(dataDir: string): Promise<DataDirReport | undefined> {
  const found = await stat(dataDir).catch(() => undefined);
  if (found === undefined) return undefined;
  const mode = found.mode & 0o777;
  const names = await readdir(dataDir);
  const foreign = names.filter((name) => !(knownNames.has(name) || importName.test(name) || name === dataDirLockName));
  const holds = await detectContent(dataDir);
  return {
    existed: true,
    looseMode: (mode & 0o077) === 0 ? undefined : mode.toString(8),
    foreignNames: foreign.sort().slice(0, foreignNamesMax),
    holds,
    notice: formatNotice(dataDir, { holds, names }),
  };
}

function formatNotice(
  dataDir: string,
  { holds, names }: Pick<DataDirReport, "holds"> & { readonly names: readonly string[] },
): string | undefined {
  if (holds === "upstream") {
    return `${dataDir} holds a member of upstream etcd: its key space is ${join(dataDir, "member/snap/db")}`;
  }
  // The data was put aside on purpose, or a new disk has been mounted.
  const isCleared = names.some((name) => name === "member" || name.startsWith("member.removed-"));
  if (holds !== "empty" || isCleared) return undefined;
  if (names.includes(importedName)) {
    return `${dataDir} has no member, but ${importedName}: an import by release 1.0 was interrupted. Start release 1.4 on it once, which completes the import`;
  }
  const aside = names.filter((name) => name.startsWith("member.before-")).sort();
  if (aside.length === 0) return undefined;
  return `${dataDir} has no member, but ${aside.at(-1)}: a restore was interrupted. Run etcdctl restore again, or rename that directory to member`;
}

async function withDataDirError(dataDir: string, inspect: () => Promise<DataDirReport>): Promise<DataDirReport> {
  try {
    return await inspect();
  } catch (error) {
    throw new Error(
      `Cannot use data directory ${dataDir} (--data-dir): ${errorMessage(error)}; expected a directory owned by the user that runs etcd`,
    );
  }
}
