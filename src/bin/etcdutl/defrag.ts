import { errorMessage } from "../../platform/base/index.ts";
import { CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { actAs } from "../../platform/host/index.ts";
import {
  type DataDirWait,
  exists,
  findDataOwner,
  type MemberTools,
  memberTools,
  openBackendInPlace,
  waitForDataDir,
} from "../../store/datadir/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";

export async function run({ flags, io }: CliInvocation): Promise<void> {
  const dataDir = flags.text("data-dir");
  const note = (): void => {
    io.stderr.write(
      `waiting for etcd to close and release its lock on ${JSON.stringify(dataDir)}. To defrag a running etcd instance, use etcdctl defrag.\n`,
    );
  };
  const wait = { note, timeoutMs: flags.durationMs("timeout") };
  try {
    await actAs(await findDataOwner(dataDir), () => defragment(dataDir, memberTools(io), wait));
    io.stderr.write(`finished defragmenting directory ${JSON.stringify(dataDir)}\n`);
  } catch (error) {
    const text = `Failed to defragment etcd data[${dataDir}] (${errorMessage(error)})`;
    throw new CliError(exitCodes.error, text, { cause: error });
  }
}

async function defragment(dataDir: string, tools: MemberTools, wait: DataDirWait): Promise<void> {
  const { store: path } = memberPaths(dataDir);
  if (!(await exists(path))) throw new Error(`no member of this etcd found: ${path} does not exist`);
  const lock = await waitForDataDir(dataDir, tools, wait);
  try {
    const backend = await openBackendInPlace(dataDir, tools);
    try {
      await backend.defragment();
    } finally {
      await backend.close();
    }
  } finally {
    lock.release();
  }
}
