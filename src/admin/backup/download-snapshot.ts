import { Client } from "../../client/core/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import { withAuthenticated } from "../connection.ts";
import type { Reporter } from "../reporter.ts";
import { saveSnapshotFile } from "../snapshot-file.ts";
import type { BackupDirectory } from "./backup-directory.ts";
import { type BackupTarget, describeRejection, findSources, type Source } from "./find-sources.ts";

interface DownloadOptions {
  readonly target: BackupTarget;
  readonly reporter: Reporter;
  readonly signal: AbortSignal;
}

/** Space for the WAL of the restored member, and for data that LevelDB writes twice while it is filled. */
const restoreExtraBytes = 128 << 20;

/**
 * Downloads the snapshot from the first source that succeeds. A member without a quorum may be behind, but its data is
 * still worth saving.
 * @throws {Error} with the reason for every endpoint, or the disk's error
 */
export async function downloadSnapshot(directory: BackupDirectory, { target, reporter, signal }: DownloadOptions) {
  const rejections: string[] = [];
  for await (const source of findSources(target, { directory: directory.path, signal })) {
    try {
      const bytes = await downloadFrom(source, directory, signal);
      if (source.failure !== undefined) {
        reporter.warn(`warning: no quorum (${source.failure}); saved this member's data, which may be stale`);
      }
      return { source, bytes };
    } catch (error) {
      const reason = signal.aborted ? undefined : describeRejection(error);
      if (reason === undefined) throw error;
      rejections.push(`${source.endpoint}: ${reason}`);
    }
  }
  throw new Error(signal.aborted ? "interrupted" : `no endpoint returned a snapshot: ${rejections.join("; ")}`);
}

function downloadFrom({ connect }: Source, directory: BackupDirectory, signal: AbortSignal): Promise<number> {
  return withAuthenticated(
    connect,
    () => new Client(connect.clientOptions),
    (client) => {
      const pieces = withSpaceCheck(client.snapshot({ signal }), directory);
      return saveSnapshotFile(directory.unverified, pieces, { onOpened: () => {}, owner: directory.owner });
    },
  );
}

/** Passes the chunks through. Fails if there is not enough disk space for them and the test restore. */
async function* withSpaceCheck(
  responses: AsyncIterable<etcdserverpb.SnapshotResponse>,
  directory: BackupDirectory,
): AsyncGenerator<Buffer> {
  let isFirst = true;
  for await (const { blob, remainingBytes } of responses) {
    if (isFirst) {
      const bytes = blob.length + Number(remainingBytes);
      await directory.requireSpace(2 * bytes + restoreExtraBytes, "the backup and its test restore");
    }
    isFirst = false;
    yield blob;
  }
}
