// The first step of rebuilding a cluster on new machines: gets its CA and member list from the encrypted copies.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { parseDialAddress, urlHost } from "../../platform/address/index.ts";
import { actAs, pathExists, readTrusted } from "../../platform/host/index.ts";
import { prepareBackupDirectory } from "../backup/backup-directory.ts";
import { type ClusterFile, parseClusterFile, selectClusterFiles } from "../backup/cluster-file.ts";
import { openCopyStore } from "../backup/copies.ts";
import { openDecryption } from "../backup/encryption.ts";
import { listCopies } from "../backup/list-copies.ts";
import { type CaPlace, caFileName } from "../certs/ca-file.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { type BackupLookup, locateBackups } from "./find-point.ts";
import { rethrowAsFailedRestore } from "./observe-restore.ts";

interface FoundCluster extends ClusterFile {
  readonly name: string;
  readonly place: string;
}

/** The newest cluster file among the copies. @throws {AdminError} */
export function fetchClusterFile(lookup: BackupLookup): Promise<FoundCluster> {
  return fetchNewest(lookup).catch(rethrowAsFailedRestore);
}

async function fetchNewest(lookup: BackupLookup): Promise<FoundCluster> {
  const { copies, directory, settingsFile } = await locateBackups(lookup);
  if (copies === undefined) throw invalidArgument(`--prepare needs ETCD_BACKUP_COPY_TO; set it in ${settingsFile}`);
  if (lookup.identityFile === undefined) throw invalidArgument("--prepare needs --identity, the private key of age");
  const decryption = await openDecryption(lookup.identityFile);
  const owner = await prepareBackupDirectory(directory);
  const store = await openCopyStore(copies, owner);
  const listed = await listCopies(store, { isEnough: (names) => selectClusterFiles(names).length > 0 });
  const name = selectClusterFiles(listed.map((copy) => copy.name)).at(-1);
  if (name === undefined) {
    throw new AdminError(`${store.place} has no encrypted backup; only those contain the CA and the member list`);
  }
  const path = join(directory, `.${name}.partial`);
  const discard = () => actAs(owner, () => rm(path, { force: true }));
  await discard();
  try {
    await store.get(name, path);
    const text = await decryption.decryptText(name, await actAs(owner, () => readFile(path)));
    return { ...parseClusterFile(text, name), name, place: store.place };
  } finally {
    await discard();
  }
}

/**
 * Writes the CA's file unless the directory already has one.
 * @returns whether the directory had no CA, the same CA or another CA
 * @throws {AdminError}
 */
export async function installCa(
  caState: string,
  { place, isDryRun }: { readonly place: CaPlace; readonly isDryRun: boolean },
): Promise<"none" | "same" | "other"> {
  const path = join(place.directory, caFileName);
  const install = async () => {
    if (await pathExists(path)) return (await readTrusted(path)).toString() === caState ? "same" : "other";
    if (isDryRun) return "none";
    await place.writer.makeDirectory(place.directory, { isHandedOver: place.isShared });
    await place.writer.write(path, caState, 0o600);
    recordChange(`${path} is written`);
    return "none";
  };
  return install().catch(rethrowAsFailedRestore);
}

/** The arguments of `etcdctl init` that set up the first of these members; undefined if there are none. */
export function initArguments({ members, settings = {} }: ClusterFile): string[] | undefined {
  const voters = members
    .filter(({ isLearner, name, peerUrls }) => !isLearner && name !== "" && URL.canParse(peerUrls[0]!))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const [first] = voters;
  if (first === undefined) return undefined;
  const hosts = voters.map(({ name, peerUrls }) => `${name}=${urlHost(peerUrls[0]!)}`);
  const port = (flag: string, url: string | undefined, usual: string): string[] => {
    const found = parseDialAddress(url ?? "")?.port.toString() ?? usual;
    return found === usual ? [] : [flag, found];
  };
  return [
    [...first.peerUrls, ...first.clientUrls].some((url) => url.startsWith("https:")) ? "--tls" : "--tls=false",
    ...["--cluster", hosts.join(), "--name", first.name],
    ...port("--client-port", first.clientUrls[0], "2379"),
    ...port("--peer-port", first.peerUrls[0], "2380"),
    ...Object.entries(settings).map((pair) => pair.join("=")),
  ];
}
