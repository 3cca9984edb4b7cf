// Downloads a snapshot that passes its test restore and whose hash does not contradict a majority of the members.
import { rm } from "node:fs/promises";
import { Client } from "../../client/core/index.ts";
import { actAs } from "../../platform/host/index.ts";
import type { TestRestore } from "../../store/datadir/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { withAuthenticated } from "../connection.ts";
import type { Reporter } from "../reporter.ts";
import { saveSnapshotFile } from "../snapshot-file.ts";
import type { BackupDirectory } from "./backup-directory.ts";
import { makeSpace } from "./disk-space.ts";
import { type BackupTarget, describeRejection, findSources, type Source } from "./find-sources.ts";
import { snapshotAttemptsMax } from "./limits.ts";
import { type Comparison, compareWithMajority } from "./majority-hash.ts";
import { type StoreLog, unlessAborted, withProgress } from "./operation.ts";
import type { BackupSettings } from "./settings.ts";

interface DownloadOptions {
  readonly settings: BackupSettings;
  readonly target: BackupTarget;
  readonly reporter: Reporter;
  readonly storeLog: StoreLog;
  readonly signal: AbortSignal;
}

interface Download {
  readonly source: Source;
  readonly sizeBytes: number;
  readonly restored: TestRestore;
  readonly comparison: Comparison;
}

/** Space for the WAL of the restored member, and for data that LevelDB writes twice while it is filled. */
const restoreExtraBytes = 128 << 20;

/**
 * Downloads the snapshot from the first source that succeeds. A member without a quorum may be behind, but its data is
 * still worth saving.
 * @throws {Error} with the reason for every endpoint, or the disk's error
 */
export async function downloadSnapshot(directory: BackupDirectory, options: DownloadOptions): Promise<Download> {
  const { target, reporter, signal, storeLog: log } = options;
  const rejections: string[] = [];
  for await (const source of findSources(target, { directory: directory.path, signal })) {
    try {
      const saving = downloadAndCompare(source, { ...options, directory });
      const text = (): string => `saving and comparing the snapshot of ${source.endpoint}`;
      const { sizeBytes, comparison } = await withProgress(saving, { log, text });
      if (comparison.kind === "diverged") {
        const { reason } = comparison;
        reporter.warn(`warning: discarded the snapshot of ${source.endpoint}: ${reason}; run etcdctl doctor --cluster`);
        rejections.push(`${source.endpoint}: ${reason}`);
        continue;
      }
      const restoring = unlessAborted(restoreSnapshot(directory, log), signal);
      const restored = await withProgress(restoring, { log, text: () => "running the test restore" });
      if (source.failure !== undefined) {
        reporter.warn(`warning: no quorum (${source.failure}); saved this member's data, which may be stale`);
      }
      return { source, sizeBytes, restored, comparison };
    } catch (error) {
      const reason = signal.aborted ? undefined : describeRejection(error);
      if (reason === undefined) throw error;
      rejections.push(`${source.endpoint}: ${reason}`);
    }
  }
  throw new Error(signal.aborted ? "interrupted" : `no endpoint returned a snapshot: ${rejections.join("; ")}`);
}

/**
 * Downloads a snapshot and compares its hash with those of the members. This happens before the test restore, which
 * takes so long that the members might compact the snapshot's revision meanwhile.
 */
async function downloadAndCompare(
  source: Source,
  { directory, target, signal, settings, reporter }: DownloadOptions & { readonly directory: BackupDirectory },
): Promise<Pick<Download, "sizeBytes" | "comparison">> {
  const configured = target.connect.clientOptions.endpoints;
  const reserve = (databaseBytes: number): Promise<void> =>
    makeSpace(directory, {
      dataDir: target.dataDir,
      databaseBytes,
      bytes: 2 * databaseBytes + restoreExtraBytes,
      what: "the backup and its test restore",
      countMin: settings.retention.countMin,
      reporter,
    });
  for (let attempt = 1; ; attempt++) {
    await actAs(directory.owner, () => rm(directory.unverified, { force: true }));
    const sizeBytes = await downloadFrom(source, { directory, reserve, signal });
    const {
      hash: value,
      compactRevision,
      hashRevision: revision,
    } = await unlessAborted(hashSnapshot(directory), signal);
    const comparison = await compareWithMajority(source, {
      own: { value, compactRevision },
      revision,
      configured,
      signal,
    });
    if (signal.aborted) throw new Error("interrupted");
    if (comparison.kind !== "compacted" || attempt === snapshotAttemptsMax) return { sizeBytes, comparison };
  }
}

async function hashSnapshot({ owner, unverified }: BackupDirectory) {
  const { hashOfFile, openSnapshot } = await import("../../store/datadir/index.ts");
  return actAs(owner, async () => {
    const file = await openSnapshot(unverified);
    return hashOfFile(file.bolt, 0).finally(() => file.close());
  }).catch(rethrowAsDamaged);
}

async function restoreSnapshot(
  { owner, unverified, restored }: BackupDirectory,
  stderr: StoreLog,
): Promise<TestRestore> {
  const { memberTools, testRestore } = await import("../../store/datadir/index.ts");
  return actAs(owner, () => testRestore(unverified, restored, memberTools({ stderr }))).catch(rethrowAsDamaged);
}

function rethrowAsDamaged(error: Error): never {
  throw new Error(`the test restore failed, so the snapshot is not kept: ${formatCauses(error)}`, { cause: error });
}

/** Formats an error with its causes, because the database reports a full disk only in the cause of its error. */
function formatCauses({ message, cause }: Error): string {
  return cause instanceof Error ? `${message}: ${formatCauses(cause)}` : message;
}

type Reserve = (databaseBytes: number) => Promise<void>;

function downloadFrom(
  { connect }: Source,
  { directory, reserve, signal }: { directory: BackupDirectory; reserve: Reserve; signal: AbortSignal },
): Promise<number> {
  return withAuthenticated(
    connect,
    () => new Client(connect.clientOptions),
    (client) => {
      const pieces = withSpaceCheck(client.snapshot({ signal }), reserve);
      return saveSnapshotFile(directory.unverified, pieces, { onOpened: () => {}, owner: directory.owner });
    },
  );
}

/** Passes the chunks through. Fails if there is not enough disk space for them and the test restore. */
async function* withSpaceCheck(
  responses: AsyncIterable<etcdserverpb.SnapshotResponse>,
  reserve: Reserve,
): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const { blob, remainingBytes } of responses) {
    if (isFirst) await reserve(blob.length + Number(remainingBytes));
    isFirst = false;
    yield blob;
  }
}
