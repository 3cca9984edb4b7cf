import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { actAs } from "../../platform/host/index.ts";
import { openLevelBackend } from "../../store/backend/index.ts";
import {
  type CopiedLog,
  copyDatabases,
  copyLog,
  exists,
  findDataOwner,
  isUsersV2Request,
  memberTools,
  rejectLinksIn,
} from "../../store/datadir/index.ts";
import { type MemberPaths, memberPaths } from "../../store/datadir/layout/index.ts";
import { decodeV2State } from "../../store/membership/index.ts";
import { hasV2Keys } from "../../store/v2store/index.ts";
import { asCliError } from "./output.ts";

export async function run({ flags, io }: CliInvocation): Promise<void> {
  const paths = memberPaths(flags.text("data-dir"), flags.text("wal-dir"));
  await rejectLinksIn(flags.text("data-dir"), flags.text("wal-dir")).catch(asCliError);
  const owner = await findDataOwner(flags.text("data-dir")).catch(asCliError);
  const content = await actAs(owner, () => readV2Content(paths, memberTools(io))).catch(asCliError);
  const finding = describeV2Content(content);
  if (finding !== undefined) throw new CliError(exitCodes.error, finding);
  io.stdout.write("No custom content found in both v2store and WAL records.\n");
}

/** Reads a copy, because opening a WAL truncates a tail torn by a crash. */
async function readV2Content(
  { wal, snap, store }: Pick<MemberPaths, "wal" | "snap" | "store">,
  tools: ReturnType<typeof memberTools>,
): Promise<V2Content> {
  const directory = await mkdtemp(join(tmpdir(), "etcdutl-check-"));
  try {
    const to = { wal: join(directory, "wal"), snap: join(directory, "snap") };
    // Suppress warnings: they concern the v2 content that this command reports itself.
    const logger = { ...tools.logger, warn: () => undefined };
    const log = await copyLog({ wal, snap }, to, { ...tools, logger });
    const content = findV2Content(log);
    if (!(await exists(store))) return content;
    const copy = join(directory, "store");
    await copyDatabases(store, copy);
    return { ...content, isInTree: content.isInTree || (await backendHasV2Keys({ path: copy, log }, tools)) };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** The appliance stores the v2 store in the backend, next to the key space. */
async function backendHasV2Keys(
  { path, log }: { readonly path: string; readonly log: CopiedLog },
  { disk }: ReturnType<typeof memberTools>,
): Promise<boolean> {
  const backend = await openLevelBackend({ path, disk });
  try {
    const { index } = backend.consistentIndex;
    if (index < (log.snapshot?.metadata.index ?? 0)) {
      throw new Error(`the backend ends at index ${index}, before the WAL; start the member once, so that it recovers`);
    }
    return await hasV2Keys(backend);
  } finally {
    await backend.close();
  }
}

/** The upstream etcdutl message for the result; undefined if nothing was found. */
function describeV2Content({ isInTree, isInLog }: V2Content): string | undefined {
  if (isInTree && isInLog) return "detected custom v2 content in both v2store and WAL records";
  if (isInTree) return "detected custom content in v2store";
  return isInLog ? "detected custom v2 content in WAL records" : undefined;
}

/** Data that users have left in the v2 store. Upstream etcd 3.6 refuses to start with such data. */
interface V2Content {
  /** Whether the v2 tree, in the newest raft snapshot or in the appliance's backend, has user data. */
  readonly isInTree: boolean;
  /** Whether the log entries after the newest raft snapshot contain v2 requests of users. */
  readonly isInLog: boolean;
}

/** @throws {MembershipFormatError} if the tree cannot be read */
function findV2Content({ snapshot, entriesAfter }: CopiedLog): V2Content {
  const tree = snapshot?.data ?? Buffer.alloc(0);
  return {
    isInTree: tree.length > 0 && decodeV2State(tree).hasCustomContent,
    isInLog: entriesAfter(snapshot?.metadata.index ?? 0).some(isUsersV2Request),
  };
}
