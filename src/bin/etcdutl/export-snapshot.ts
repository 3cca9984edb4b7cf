// `etcdutl snapshot export` saves a stopped member's state from just before a given log entry. It is the way to recover
// a cluster from an entry that no member can apply.
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { Metrics } from "../../platform/host/index.ts";
import type { Entry } from "../../raft/index.ts";
import { replayEntries } from "../../server/core/index.ts";
import { openLevelBackend } from "../../store/backend/index.ts";
import {
  type CopiedLog,
  copyDatabases,
  copyLog,
  exists,
  type MemberTools,
  memberTools,
  writeStoreFile,
} from "../../store/datadir/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";
import { createPasswordHasher, type OfflineSnapshot, saveOfflineSnapshot } from "./offline-snapshot.ts";
import { asCliError } from "./output.ts";

interface SnapshotExport extends OfflineSnapshot {
  readonly beforeIndex: number;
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
  const { result: revision, isNew, summary } = await exportSnapshot(request, memberTools(io)).catch(asCliError);
  reporter.info(`${summary}: revision ${revision}, log entries up to index ${beforeIndex - 1}`);
  finish(isNew, { path: file, revision });
}

/** Works on copies of the WAL and the store, beside the new file. */
async function exportSnapshot(request: SnapshotExport, tools: MemberTools) {
  const { dataDir, walDir } = request;
  const paths = memberPaths(dataDir, walDir);
  if (!(await exists(paths.store))) {
    throw new Error(`${dataDir} holds no member of this etcd: ${paths.store} does not exist`);
  }
  return saveOfflineSnapshot({ ...request, tools }, async (scratch, unfinished) => {
    const copy = memberPaths(scratch);
    const log = await copyLog(paths, copy, tools);
    await copyDatabases(paths.store, copy.store);
    return writeSnapshot({ ...request, file: unfinished, store: copy.store, log }, tools);
  });
}

async function writeSnapshot(
  { store, log, file, beforeIndex }: SnapshotExport & { readonly store: string; readonly log: CopiedLog },
  tools: MemberTools,
): Promise<number> {
  const backend = await openLevelBackend({ path: store, disk: tools.disk });
  try {
    const entries = entriesBetween(log, { storeIndex: backend.consistentIndex.index, beforeIndex });
    const { revision, membership } = await replayEntries(
      { backend, entries },
      {
        ...tools,
        identity: log,
        metrics: new Metrics().etcd,
        hashPassword: createPasswordHasher(),
      },
    );
    await writeStoreFile({ backend, membership, v2Store: "with keys" }, file, tools);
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
