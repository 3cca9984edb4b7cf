// All members of a cluster copy their backups to one place, without coordination. Each has a series of its own there,
// so that the names and times of a series come from one machine:
//
//   from-<member>.<name>                   a copy in the series of that member
//   <name>                                 a copy in the unnamed series: that of a machine without a member, and of
//                                          one that has copied there with release 1.4 or earlier
//   writer.<member>.<cluster ID>.<time>    an empty claim, which lists the series and says whose backups it has
//
// Each backup gets a claim, so that a bucket's expiration rule removes the last one only with the last backup.
import { join } from "node:path";
import { pathExists } from "../../platform/host/index.ts";
import { type Backup, listBackups, parseBackups, parseStem } from "./backup-directory.ts";
import { backupStem } from "./change-file.ts";
import { selectClusterFiles } from "./cluster-file.ts";
import type { CopyStore } from "./copy-store.ts";
import { withoutEncryptedSuffix } from "./encryption.ts";
import { listCopies, toStem } from "./list-copies.ts";
import { consentName } from "./state-files.ts";

/** The part of a store that one machine writes. The names of its copies are those of the machine's files. */
export interface Series extends CopyStore {
  /** Empty for the unnamed series. */
  readonly member: string;
}

export interface Claim {
  readonly name: string;
  readonly member: string;
  /** In hexadecimal; empty if the server did not identify its cluster. */
  readonly clusterId: string;
}

const claimPrefix = "writer.";
const claimForm = /^writer\.([\w-]*)\.([0-9a-f]*)\.[\dT-]+Z$/;

export function nameClaim({ member, clusterId }: Omit<Claim, "name">, { name }: Backup): string {
  return `${claimPrefix}${member}.${clusterId}.${name.slice("etcd-".length, name.lastIndexOf("-r"))}`;
}

export async function listClaims(store: CopyStore): Promise<Claim[]> {
  const claims: Claim[] = [];
  await store.scan({ prefix: claimPrefix }, ({ name }) => {
    const [found, member = "", clusterId = ""] = claimForm.exec(name) ?? [];
    if (found !== undefined) claims.push({ name, member, clusterId });
    return true;
  });
  return claims;
}

export function isClaimedBy(claims: readonly Claim[], clusterId: string | undefined): boolean {
  return Boolean(clusterId) && claims.some((claim) => claim.clusterId === clusterId);
}

/** Includes the unnamed series, which may have no claim. */
export function listSeries(store: CopyStore, claims: readonly Claim[]): Series[] {
  return [...new Set(["", ...claims.map(({ member }) => member)])].sort().map((member) => openSeries(store, member));
}

export function openSeries(store: CopyStore, memberName: string): Series {
  // A copy command may use a name as a path.
  const member = memberName.replace(/[^\w-]/g, (char) => `_${char.charCodeAt(0).toString(16)}`);
  const start = member === "" ? "" : `from-${member}.`;
  return {
    member,
    place: store.place,
    isConcurrent: store.isConcurrent === true,
    isSorted: store.isSorted === true,
    scan: ({ prefix = "etcd-", after }, visit) =>
      store.scan(
        { prefix: start + prefix, ...(after !== undefined && { after: start + after }) },
        (copy) => !copy.name.startsWith(start) || visit({ ...copy, name: copy.name.slice(start.length) }),
      ),
    put: (path, name) => store.put(path, start + name),
    get: (name, path) => store.get(start + name, path),
  };
}

interface Writer {
  /** The machine's backup directory. */
  readonly directory: string;
  readonly memberName?: string | undefined;
}

interface OwnSeries {
  readonly series: Series;
  /** Whether it has a copy from the directory. Fetched files are kept elsewhere, so this machine has written that. */
  readonly isContinued: boolean;
}

export async function findOwnSeries(store: CopyStore, { directory, memberName = "" }: Writer): Promise<OwnSeries> {
  const stems = (await listBackups(directory)).map(({ name }) => backupStem(name));
  for (const member of new Set([memberName, ""])) {
    const series = openSeries(store, member);
    if (await hasAnyCopy(series, stems)) return { series, isContinued: true };
  }
  return { series: openSeries(store, memberName), isContinued: false };
}

async function hasAnyCopy(series: Series, stems: readonly string[]): Promise<boolean> {
  let isFound = false;
  for (const stem of series.isSorted ? stems : stems.slice(0, 1)) {
    await series.scan({ prefix: `${stem}.` }, ({ name }) => {
      isFound ||= stems.includes(toStem(name));
      return !isFound;
    });
    if (isFound) return true;
  }
  return false;
}

interface NewWriter extends Writer {
  readonly clusterId: string;
  readonly claims: readonly Claim[];
  readonly isEncrypted: boolean;
}

/**
 * Decides whether a machine may begin to copy to the store. One that has begun continues, also after a restore, which
 * changes the cluster ID.
 * @throws {Error} if the store has the backups of another cluster, or encrypted ones while the machine's are not
 */
export async function checkNewWriter(store: CopyStore, writer: NewWriter): Promise<void> {
  const { claims, clusterId, directory, isEncrypted } = writer;
  const names: string[] = [];
  for (const series of listSeries(store, claims)) names.push(...(await listNewestNames(series)));
  const consent = join(directory, consentName);
  const isForeign = (claims.length > 0 || names.length > 0) && !isClaimedBy(claims, clusterId);
  if (isForeign && !(await pathExists(consent))) {
    const whose = claims.length > 0 ? "of another cluster" : "that may be of another cluster";
    const remedy = `choose another ETCD_BACKUP_COPY_TO, or, if they are this cluster's, run touch ${consent}`;
    throw new Error(`${store.place} has backups ${whose}; ${remedy}`);
  }
  if (!isEncrypted) rejectEncrypted(store, names);
}

/** A rebuilt machine may lack the encryption setting, and would then upload the restored data in plaintext. */
export function rejectEncrypted({ place }: CopyStore, names: Iterable<string>): void {
  if (selectClusterFiles(names).length === 0) return;
  throw new Error(
    `${place} has encrypted backups; set ETCD_BACKUP_ENCRYPT_TO, or use another place for unencrypted ones`,
  );
}

async function listNewestNames(series: Series): Promise<string[]> {
  const isEnough = (names: readonly string[]): boolean => parseBackups(names.map(withoutEncryptedSuffix)).length > 0;
  return (await listCopies(series, { isEnough }))
    .map(({ name }) => name)
    .filter((name) => parseStem(name) !== undefined);
}
