// The first step of rebuilding a cluster on new machines: gets its CA and member list from the encrypted copies.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { parseDialAddress, urlHost } from "../../platform/address/index.ts";
import { type Account, actAs, pathExists, readTrusted, replaceFile } from "../../platform/host/index.ts";
import { prepareBackupDirectory } from "../backup/backup-directory.ts";
import { type ClusterFile, parseClusterFile, selectClusterFiles } from "../backup/cluster-file.ts";
import { openCopyStore } from "../backup/copies.ts";
import type { CopyStore } from "../backup/copy-store.ts";
import { type Decryption, openDecryption } from "../backup/encryption.ts";
import { listCopies } from "../backup/list-copies.ts";
import { listClaims } from "../backup/series.ts";
import { consentName } from "../backup/state-files.ts";
import { type CaPlace, caFileName } from "../certs/ca-file.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { Ports } from "../init/plan.ts";
import { type BackupLookup, locateBackups } from "./find-point.ts";
import { rethrowAsFailedRestore } from "./observe-restore.ts";
import { listCopiedSources } from "./point-sources.ts";

interface FoundCluster extends ClusterFile {
  readonly name: string;
  readonly place: string;
}

/** The newest cluster file among the copies. @throws {AdminError} */
export async function fetchClusterFile(lookup: BackupLookup): Promise<FoundCluster> {
  const { copies, settingsFile } = await locateBackups(lookup);
  if (copies === undefined) throw invalidArgument(`--prepare needs ETCD_BACKUP_COPY_TO; set it in ${settingsFile}`);
  if (lookup.identityFile === undefined) throw invalidArgument("--prepare needs --identity, the private key of age");
  const found = await findClusterFile(lookup);
  if (found !== undefined) return found;
  throw new AdminError(`${copies.to} has no encrypted backup; only those contain the CA and the member list`);
}

/** Like `fetchClusterFile`, but undefined without a private key or an encrypted backup. */
export function findClusterFile(lookup: BackupLookup): Promise<FoundCluster | undefined> {
  return fetchNewest(lookup).catch(rethrowAsFailedRestore);
}

async function fetchNewest(lookup: BackupLookup): Promise<FoundCluster | undefined> {
  const { copies, directory } = await locateBackups(lookup);
  if (copies === undefined || lookup.identityFile === undefined) return undefined;
  const decryption = await openDecryption(lookup.identityFile);
  const owner = await prepareBackupDirectory(directory);
  const whole = await openCopyStore(copies, owner);
  // The machine whose copies reach furthest has seen the cluster last.
  for (const { series } of await listCopiedSources(whole, { claims: await listClaims(whole), directory })) {
    const listed = await listCopies(series, { isEnough: (names) => selectClusterFiles(names).length > 0 });
    const name = selectClusterFiles(listed.map((copy) => copy.name)).at(-1);
    if (name !== undefined) return download(name, { store: series, directory, owner, decryption });
  }
  return undefined;
}

interface Download {
  readonly store: CopyStore;
  readonly directory: string;
  readonly owner: Account | undefined;
  readonly decryption: Decryption;
}

async function download(name: string, { store, directory, owner, decryption }: Download): Promise<FoundCluster> {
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

/** Lets this machine's backups continue those of the lost cluster, which had another ID. @throws {AdminError} */
export async function acceptPrefix(lookup: BackupLookup): Promise<void> {
  const { directory } = await locateBackups(lookup);
  const write = (owner: Account | undefined) =>
    actAs(owner, () => replaceFile(join(directory, consentName), "", { mode: 0o600 }));
  await prepareBackupDirectory(directory).then(write).catch(rethrowAsFailedRestore);
}

/** How the former member of this name, or else the first one, was reached. By default, it had TLS. */
export function describeFormer(
  former: ClusterFile | undefined,
  name: string | undefined,
): { readonly ports: Ports; readonly hasTls: boolean } {
  const voters = listVoters(former?.members ?? []);
  const { clientUrls = [], peerUrls = [] } = voters.find((voter) => voter.name === name) ?? voters[0] ?? {};
  const findPort = (urls: readonly string[]) => parseDialAddress(urls[0] ?? "")?.port;
  return {
    ports: { client: findPort(clientUrls) ?? 2379, peer: findPort(peerUrls) ?? 2380 },
    hasTls: voters.length === 0 || [...peerUrls, ...clientUrls].some((url) => url.startsWith("https:")),
  };
}

function listVoters(members: ClusterFile["members"]): ClusterFile["members"] {
  return members
    .filter(({ isLearner, name, peerUrls }) => !isLearner && name !== "" && URL.canParse(peerUrls[0]!))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** The arguments of `etcdctl init` that set up the first of these members; undefined if there are none. */
export function initArguments(former: ClusterFile): string[] | undefined {
  const voters = listVoters(former.members);
  const [first] = voters;
  if (first === undefined) return undefined;
  const hosts = voters.map(({ name, peerUrls }) => `${name}=${urlHost(peerUrls[0]!)}`);
  const { ports, hasTls } = describeFormer(former, first.name);
  return [
    hasTls ? "--tls" : "--tls=false",
    ...["--cluster", hosts.join(), "--name", first.name],
    ...(ports.client === 2379 ? [] : ["--client-port", String(ports.client)]),
    ...(ports.peer === 2380 ? [] : ["--peer-port", String(ports.peer)]),
    ...Object.entries(former.settings ?? {}).map((pair) => pair.join("=")),
  ];
}
