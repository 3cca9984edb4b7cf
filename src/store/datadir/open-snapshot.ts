// Opens a snapshot file, or the store of a stopped member as one, and verifies snapshots with a test restore.
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { isUnreadable } from "../../platform/base/index.ts";
import { actAs } from "../../platform/host/index.ts";
import { isDamage, openLevelBackend } from "../backend/index.ts";
import { loadMembership } from "../membership/index.ts";
import { acquireDataDir, findDataOwner, type MemberTools, memberTools } from "./data-dir.ts";
import { writeStoreFile } from "./export-member.ts";
import { isPinned, memberPaths } from "./layout/index.ts";
import { copyDatabases, exists } from "./new-directory.ts";
import { firstMembers, leftOutOfRestore, restoreMember } from "./restore-member.ts";
import { checkBackendIsWhole } from "./stopped-backend.ts";
import {
  checkHash,
  checkSameStore,
  openStoreFile,
  type StoreFile,
  type StoreStatus,
  statusOf,
  type VerifiedStore,
} from "./store-file.ts";

/**
 * @param path - A file; or the store of a stopped appliance member, `<data-dir>/member/store`, which is converted to a
 * file.
 * @throws {Error} describing what was found instead, {BoltError} or the system's error
 */
export async function openSnapshot(path: string): Promise<StoreFile> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isDirectory() !== true) return openStoreFile(path);
  const member = dirname(resolve(path));
  const owner = await findDataOwner(basename(member) === "member" ? dirname(member) : path);
  const file = await actAs(owner, () => openStoreDirectory(path));
  return { ...file, close: () => actAs(owner, () => file.close()) };
}

/** A store is restored as that of a single member; its former members do not matter for the comparison. */
const singleMember = {
  name: "default",
  initialCluster: "default=http://localhost:2380",
  token: "etcd-cluster",
  advertisePeerUrls: "http://localhost:2380",
};

/** The status of a snapshot, and the result of its test restore. */
export interface TestRestore {
  /** The values that `etcdutl snapshot status` prints. */
  readonly status: StoreStatus;
  /** The HashKV shared by the snapshot and the restored store, with its revisions. */
  readonly store: VerifiedStore;
}

/**
 * Restores a snapshot to a temporary directory, and compares the data that a member would find there with the file.
 * @param scratch must not exist; its parent needs room for another copy of the store
 * @throws {Error} naming what is damaged or different, or the system's error
 */
export async function testRestore(path: string, scratch: string, tools: MemberTools): Promise<TestRestore> {
  const file = await openStoreFile(path);
  try {
    await checkHash(file, false);
    const status = await statusOf(file.bolt);
    const restore = { file: file.bolt, first: firstMembers(singleMember), dataDir: scratch };
    await restoreMember({ ...restore, walDir: "", bumpedRevision: undefined }, tools);
    return { status, store: await readBack(file, scratch, tools) };
  } finally {
    await file.close();
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Reopens the restored store and compares it again, because the restore's own comparison may have read from memory. */
async function readBack({ bolt }: StoreFile, dataDir: string, tools: MemberTools): Promise<VerifiedStore> {
  const { store: path } = memberPaths(dataDir);
  const backend = await openLevelBackend({ path, disk: tools.disk });
  try {
    return await checkSameStore(bolt, backend, { ...tools, leftOut: leftOutOfRestore });
  } finally {
    await backend.close();
  }
}

// A member's store is enough to restore from, even if its WAL is lost or damaged. To read the store like a snapshot, it
// is copied and converted to a temporary bbolt file, which is removed on close.

/** Every LevelDB database has a file with this name. */
const databaseMark = "CURRENT";

/**
 * @param path - `<data-dir>/member/store`, or the data directory. It is only read.
 * @throws {Error} if it contains no store, or a member uses it
 */
async function openStoreDirectory(path: string): Promise<StoreFile> {
  const inside = memberPaths(path).store;
  const store = (await exists(inside)) ? inside : resolve(path);
  if (!(await holdsDatabase(store))) {
    throw new Error(`${path} is a directory without a store; expected a snapshot file or a member/store directory`);
  }
  const scratch = await mkdtemp(join(await chooseScratchParent(store), ".etcd-store-"));
  const clear = () => rm(scratch, { recursive: true, force: true });
  try {
    const file = join(scratch, "db");
    await writeCopy(store, file, join(scratch, "store"));
    const opened = await openStoreFile(file);
    return {
      ...opened,
      // No checksum is needed: the store was not transferred, and the comparison after every restore reads all of it.
      hasSum: true,
      checkSum: () => Promise.resolve(),
      writtenAt: (await stat(store)).mtime,
      async close() {
        await opened.close();
        await clear();
      },
    };
  } catch (error) {
    await clear();
    if (!isDamage(error) && !isUnreadable(error)) throw error;
    const dataDir = basename(dirname(store)) === "member" ? dirname(dirname(store)) : "DATA-DIR";
    throw new Error(`${store} is damaged; save its undamaged keys with "etcdutl snapshot salvage ${dataDir} FILE"`, {
      cause: error,
    });
  }
}

/** A store is one database, or a directory of databases of which one is in use. */
async function holdsDatabase(path: string): Promise<boolean> {
  const entries = await readdir(path, { withFileTypes: true });
  if (entries.some(({ name }) => name === databaseMark)) return true;
  const below = entries.filter((entry) => entry.isDirectory());
  const found = await Promise.all(below.map(({ name }) => exists(join(path, name, databaseMark))));
  return found.includes(true);
}

/**
 * Chooses a directory for temporary files. It prefers the store's own file system, where files can be hard-linked, and
 * falls back to the system's temporary directory if that location is not writable.
 */
async function chooseScratchParent(store: string): Promise<string> {
  const beside = (await isPinned(store)) ? store : dirname(store);
  try {
    await rm(await mkdtemp(join(beside, ".etcd-store-")), { recursive: true });
    return beside;
  } catch {
    return tmpdir();
  }
}

async function writeCopy(store: string, file: string, copy: string): Promise<void> {
  const tools = memberTools({ stderr: { isTerminal: false, write: () => undefined } });
  const member = dirname(store);
  const lock = basename(member) === "member" ? await acquireDataDir(dirname(member), tools) : undefined;
  try {
    await copyDatabases(store, copy);
    const snap = lock === undefined ? undefined : memberPaths(dirname(member)).snap;
    await checkBackendIsWhole({ store, snap, copy }, tools);
  } finally {
    lock?.release();
  }
  const backend = await openLevelBackend({ path: copy, disk: tools.disk });
  try {
    const membership = await loadMembership({ backend });
    await writeStoreFile({ backend, membership, v2Store: "with keys" }, file, tools);
  } finally {
    await backend.close();
    await rm(copy, { recursive: true, force: true });
  }
}
