// `etcdutl snapshot export` saves a stopped member's state from just before a given log entry. It is the way to recover
// a cluster from an entry that no member can apply.
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { appendFile, link, mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { Metrics, makeNamesDurable, memberPaths } from "../../platform/host/index.ts";
import type { Entry } from "../../raft/index.ts";
import { replayEntries } from "../../server/core/index.ts";
import { BcryptPasswords } from "../../server/tokens/index.ts";
import { openLevelBackend } from "../../store/backend/index.ts";
import {
  acquireDataDir,
  type CopiedLog,
  copyDatabases,
  copyLog,
  exists,
  type MemberTools,
  memberTools,
  rejectLinksIn,
  writeStoreFile,
} from "../../store/datadir/index.ts";
import { asCliError } from "./output.ts";

/** The default of `--bcrypt-cost`. */
const bcryptCost = 10;

interface SnapshotExport {
  readonly dataDir: string;
  readonly walDir: string;
  readonly file: string;
  readonly beforeIndex: number;
  readonly isDryRun: boolean;
}

export async function run(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  const [dataDir, file] = args;
  if (dataDir === undefined || file === undefined || args.length > 2) {
    throw badArguments("snapshot export requires exactly two arguments");
  }
  const beforeIndex = Number(flags.integer("before-index"));
  const request = { dataDir, file, beforeIndex, isDryRun, walDir: flags.text("wal-dir") };
  const { revision, isNew } = await exportSnapshot(request, memberTools(io)).catch(asCliError);
  const state = isNew ? `${isDryRun ? "would be " : ""}saved` : "is already";
  reporter.info(`Snapshot ${state} at ${file}: revision ${revision}, log entries up to index ${beforeIndex - 1}`);
  finish(isNew, { path: file, revision });
}

/** Works on copies of the WAL and the store, beside the new file. */
async function exportSnapshot(
  request: SnapshotExport,
  tools: MemberTools,
): Promise<{ revision: number; isNew: boolean }> {
  const { dataDir, walDir, file } = request;
  const paths = memberPaths(dataDir, walDir);
  if (!(await exists(paths.store))) {
    throw new Error(`${dataDir} holds no member of this etcd: ${paths.store} does not exist`);
  }
  await rejectLinksIn(dataDir, walDir, file);
  const lock = await acquireDataDir(dataDir, tools);
  let scratch: string | undefined;
  try {
    scratch = await mkdtemp(`${file}.partial-`);
    const copy = memberPaths(scratch);
    const log = await copyLog(paths, copy, tools);
    await copyDatabases(paths.store, copy.store);
    const unfinished = join(scratch, "snapshot.db");
    const revision = await writeSnapshot({ ...request, file: unfinished, store: copy.store, log }, tools);
    if (await exists(file)) {
      if ((await hashFile(file)).equals(await hashFile(unfinished))) return { revision, isNew: false };
      throw new Error(`${file} already exists, with other content`);
    }
    if (!request.isDryRun) {
      await link(unfinished, file);
      await makeNamesDurable(tools.disk, file);
    }
    return { revision, isNew: true };
  } finally {
    if (scratch !== undefined) await rm(scratch, { recursive: true, force: true });
    lock.release();
  }
}

async function writeSnapshot(
  { store, log, file, beforeIndex }: SnapshotExport & { readonly store: string; readonly log: CopiedLog },
  tools: MemberTools,
): Promise<number> {
  const backend = await openLevelBackend({ path: store, disk: tools.disk });
  try {
    const entries = entriesBetween(log, { storeIndex: backend.consistentIndex.index, beforeIndex });
    const passwords = new BcryptPasswords(bcryptCost);
    const { revision, membership } = await replayEntries(
      { backend, entries },
      {
        ...tools,
        identity: log,
        metrics: new Metrics().etcd,
        hashPassword: async (password) => btoa(await passwords.hash(password)),
      },
    );
    await writeStoreFile({ backend, membership, v2Store: "with keys" }, file, tools);
    await appendFile(file, await hashFile(file), { flush: true });
    return revision;
  } finally {
    await backend.close();
  }
}

/** @throws {Error} if the member's data does not contain the state before `beforeIndex` */
function entriesBetween(
  log: CopiedLog,
  { storeIndex, beforeIndex }: { readonly storeIndex: number; readonly beforeIndex: number },
): readonly Entry[] {
  if (log.termAt(storeIndex) === undefined) {
    throw new Error(
      `the store ends at index ${storeIndex}, which is not in the WAL; use another member's data directory`,
    );
  }
  if (beforeIndex <= storeIndex || beforeIndex > log.lastIndex + 1) {
    throw new Error(
      `cannot export the state before index ${beforeIndex}: this member's data allows --before-index from ${storeIndex + 1} to ${log.lastIndex + 1}`,
    );
  }
  return log.entriesAfter(storeIndex).filter(({ index }) => index < beforeIndex);
}

async function hashFile(path: string): Promise<Buffer> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest();
}
