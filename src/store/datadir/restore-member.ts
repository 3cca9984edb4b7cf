import { mkdir, readdir, rm, rmdir } from "node:fs/promises";
import { dirname, isAbsolute, join, relative, resolve } from "node:path";
import { isSameUrlList } from "../../platform/address/index.ts";
import { parseHexId } from "../../platform/base/index.ts";
import { parseEtcdUrl, parseInitialCluster } from "../../platform/config/index.ts";
import { EntryType } from "../../raft/index.ts";
import { etcdserverpb, raftpb } from "../../wire/protobuf/index.ts";
import type { BoltFile } from "../backend/bolt/index.ts";
import { type Backend, openLevelBackend } from "../backend/index.ts";
import {
  type ClusterMember,
  computeClusterId,
  descendFrom,
  encodeConfChange,
  encodeLineage,
  encodeV2State,
  findLineage,
  initialMembers,
  type Lineage,
  lineageKey,
  loadMembership,
  type MembershipStore,
} from "../membership/index.ts";
import { bumpRevision } from "../mvcc/index.ts";
import { importStore, readMeta, type StoreImport } from "../snapshot/index.ts";
import { createWal, SnapshotFiles } from "../wal/index.ts";
import { toConfState } from "./copied-log.ts";
import { type MemberTools, sha1 } from "./data-dir.ts";
import { fillAsOwner, isOwnFile, isPinned, listPinned, memberPaths } from "./layout/index.ts";
import { fillDisks, hasDisks, makeDirectory } from "./new-directory.ts";
import { checkSameBuckets } from "./store-file.ts";

interface MemberRestore {
  readonly file: BoltFile;
  readonly first: FirstMembers;
  /** The data directory to create. If it already exists, it must be empty. */
  readonly dataDir: string;
  /** The WAL directory, which must be empty if it exists. With "", the WAL goes in the data directory. */
  readonly walDir: string;
  /** If set, the store starts at this revision and is compacted up to it. Otherwise it keeps the file's revision. */
  readonly bumpedRevision: number | undefined;
  /**
   * Changes the store after it was compared with the file. @returns the members of the new cluster, as many as in
   * `first`: their IDs may depend on the content
   */
  readonly change?: (backend: Backend) => Promise<FirstMembers>;
}

/** A restore skips these buckets, because the new cluster has its own members and decides its own version. */
export const leftOutOfRestore = ["cluster", "members", "members_removed"] as const;

/**
 * Creates the data directory of a new cluster's member from a store. The directory appears atomically, but a killed
 * process may leave a separate WAL directory behind.
 * @throws {BoltError | RevisionPairError | SnapshotRejectedError} if the file is damaged, or the system's error
 */
export function restoreMember(restore: MemberRestore, tools: MemberTools): Promise<void> {
  return buildMember(restore, (store) => restoreStore(restore, store, tools), tools);
}

type Directories = Pick<MemberRestore, "dataDir" | "walDir">;

/** Creates a data directory like `restoreMember`, with the store that `fill` creates at a path. */
export async function buildMember(
  { dataDir, walDir }: Directories,
  fill: (store: string) => Promise<LogStart>,
  tools: MemberTools,
): Promise<void> {
  if (await hasDisks(dataDir)) {
    return fillDisks({ dataDir, walDir }, (building) => buildMember({ dataDir: building, walDir: "" }, fill, tools));
  }
  const inside = walDir === "" ? undefined : relativePathInside(dataDir, walDir);
  const isLogApart = walDir !== "" && inside === undefined;
  let isLogMade = false;
  const making = makeDirectory(dataDir, async (building) => {
    const paths = memberPaths(building, inside === undefined ? "" : join(building, inside));
    await mkdir(paths.snap, { recursive: true, mode: 0o700 });
    await mkdir(dirname(paths.wal), { recursive: true, mode: 0o700 });
    const restored = await fill(paths.store);
    const begin = (wal: string) => beginLog({ wal, snap: paths.snap }, restored, tools);
    if (!isLogApart) return begin(paths.wal);
    await makeDirectory(walDir, begin);
    isLogMade = true;
  });
  await making.catch(async (error: unknown) => {
    if (isLogMade) await removeWal(walDir);
    throw error;
  });
}

/** Removes the WAL's files. A failure to remove the directory is ignored, because that may need root. */
async function removeWal(walDir: string): Promise<void> {
  for (const name of (await readdir(walDir)).filter(isOwnFile)) await rm(join(walDir, name), { force: true });
  await rmdir(walDir).catch(() => undefined);
}

/** Like `restoreMember`. Root restores as the owner of the directories, if there is one. */
export function restoreAsOwner(restore: MemberRestore, tools: MemberTools): Promise<void> {
  return fillAsMemberOwner(restore, () => restoreMember(restore, tools));
}

export async function fillAsMemberOwner({ dataDir, walDir }: Directories, fill: () => Promise<void>): Promise<void> {
  const isWalApart = walDir !== "" && relativePathInside(dataDir, walDir) === undefined;
  const walDirs = isWalApart || (walDir !== "" && (await isPinned(walDir))) ? [walDir] : [];
  return fillAsOwner([dataDir, ...(await listPinned(dataDir)), ...walDirs], fill);
}

/** The path from one directory to another inside it; undefined if it is not inside. */
function relativePathInside(outer: string, path: string): string | undefined {
  const way = relative(resolve(outer), resolve(path));
  return way === ".." || way.startsWith("../") || isAbsolute(way) ? undefined : way;
}

async function restoreStore(
  { file, first, bumpedRevision, change }: MemberRestore,
  path: string,
  tools: MemberTools,
): Promise<LogStart> {
  const from = { file, metadata: initialPosition(first), isNewLog: true, leftOut: leftOutOfRestore };
  let restored: LogStart | undefined;
  await fillStore(path, from, {
    tools,
    async change(backend: Backend) {
      await checkSameBuckets(file, backend, { ...tools, leftOut: leftOutOfRestore });
      const chosen = (await change?.(backend)) ?? first;
      const membership = await loadMembership({ backend });
      for (const member of chosen.members) membership.applyConfiguration({ kind: "add", member });
      const descent = { founders: chosen.members.map(({ id }) => id), nowMs: tools.clock.wallMs(), sha1 };
      backend.put("meta", lineageKey, encodeLineage(descendFrom(await readLineage(file), descent)));
      if (bumpedRevision !== undefined) bumpRevision(backend, bumpedRevision);
      const ids = chosen.members.map(({ id }) => id);
      restored = { clusterId: computeClusterId(ids, sha1), memberId: chosen.own.id, membership, place: from.metadata };
    },
  });
  return restored!;
}

/** The lineage of the cluster that wrote the file. */
async function readLineage(file: BoltFile): Promise<Lineage> {
  const names = await file.bucketNames();
  const ids: bigint[] = [];
  for (const bucket of ["members", "members_removed"].filter((name) => names.includes(name))) {
    for await (const pairs of file.pairs(bucket)) ids.push(...pairs.flatMap(({ key }) => parseHexId(`${key}`) ?? []));
  }
  return findLineage((await readMeta(file)).get(`${lineageKey}`), ids);
}

// The WAL of a restored member: its first entries are the configuration changes that add the members, as in every log,
// followed by a snapshot that says that the store contains all that (etcd: saveWALAndSnap).

/** The first term of a cluster. */
export const firstTerm = 1;

export interface FirstMembers {
  /** All members of the cluster, in order of their IDs. */
  readonly members: readonly ClusterMember[];
  readonly own: ClusterMember;
}

export interface LogStart {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly membership: MembershipStore;
  /** The store's position in the log. */
  readonly place: { readonly index: number; readonly term: number };
}

/** The position of a new cluster's store in its log. */
function initialPosition({ members }: FirstMembers) {
  return { index: members.length, term: firstTerm };
}

/** Writes the WAL and the snapshot; the parents of both directories must exist. */
export async function beginLog(
  dirs: { readonly wal: string; readonly snap: string },
  { clusterId, memberId, membership, place }: LogStart,
  { disk, clock, logger }: MemberTools,
): Promise<void> {
  const members = membership.members();
  const metadata = etcdserverpb.Metadata.encode(etcdserverpb.Metadata.create({ nodeId: memberId, clusterId }));
  const confState = toConfState(membership);
  await disk.makeDirectory(dirs.snap);
  const wal = await createWal(disk, { dir: dirs.wal, metadata, clock, logger });
  try {
    const entries = members.map((member, n) => ({
      term: firstTerm,
      index: n + 1,
      type: EntryType.confChange,
      data: raftpb.ConfChange.encode(encodeConfChange({ kind: "add", member }, 0n)),
    }));
    // A store from after the first election comes without entries, like a snapshot from a leader.
    const isFirst = place.term === firstTerm;
    const hardState = { term: place.term, vote: isFirst ? members[0]!.id : 0n, commit: place.index };
    if (isFirst) await wal.append({ entries, hardState });
    const files = new SnapshotFiles(disk, { dir: dirs.snap, clock, logger });
    const data = encodeV2State(membership);
    await files.save({ data, metadata: { ...place, confState } });
    await wal.saveSnapshot({ ...place, confState });
    if (!isFirst) await wal.append({ entries: [], hardState });
  } finally {
    await wal.close();
  }
}

/** Creates a store of the appliance from a bbolt file, modified by `change`; durable and closed when it resolves. */
export async function fillStore(
  path: string,
  from: Pick<StoreImport, "file" | "metadata" | "isNewLog" | "leftOut">,
  { tools, change }: { readonly tools: MemberTools; change(backend: Backend): Promise<void> },
): Promise<void> {
  const { disk, clock, logger } = tools;
  logger.info("filling the store");
  const backend = await openLevelBackend({ path, disk });
  try {
    await importStore({ ...from, backend, clock, logger, change });
  } finally {
    await backend.close();
  }
}

interface FirstMembersText {
  readonly name: string;
  /** The value of `--initial-cluster`, such as `m1=http://10.0.0.1:2380,m2=...`. */
  readonly initialCluster: string;
  readonly token: string;
  /** This member's URLs, separated by commas. */
  readonly advertisePeerUrls: string;
}

/** The members of the new cluster, with the same IDs as in upstream etcd. @throws {Error} */
export function firstMembers(text: FirstMembersText): FirstMembers {
  const { name } = text;
  const advertised = hrefs(text.advertisePeerUrls.split(",").map(parseEtcdUrl));
  const members = parseFirstMembers(text.initialCluster, text.token);
  const own = members.find((member) => member.name === name);
  if (own === undefined) {
    throw new Error(`couldn't find local name ${JSON.stringify(name)} in the initial cluster configuration`);
  }
  if (!isSameUrlList(own.peerUrls, advertised)) {
    throw new Error(
      `--initial-cluster has ${name}=${own.peerUrls.join()}, but --initial-advertise-peer-urls is ${advertised.join()}; they must match`,
    );
  }
  return { members, own };
}

/**
 * Parses `--initial-cluster`, and returns the members sorted by ID.
 * @throws {Error}
 */
export function parseFirstMembers(initialCluster: string, token: string): readonly ClusterMember[] {
  const listed = parseInitialCluster(initialCluster).map(({ name, peerUrls }) => ({ name, peerUrls: hrefs(peerUrls) }));
  rejectSharedUrls(listed.flatMap(({ peerUrls }) => peerUrls));
  return initialMembers(listed, { token, sha1 });
}

function hrefs(urls: readonly { readonly href: string }[]): string[] {
  return urls.map(({ href }) => href).sort();
}

function rejectSharedUrls(urls: readonly string[]): void {
  const shared = urls.find((url, at) => urls.indexOf(url) !== at);
  if (shared !== undefined) {
    throw new Error(`initial cluster has ${shared} twice; each member needs its own peer URL`);
  }
}
