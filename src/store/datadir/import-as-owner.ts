import { actAs } from "../../platform/host/index.ts";
import { acquireDataDir, findDataOwner, type MemberTools, rejectLinksIn } from "./data-dir.ts";
import { importInPlace } from "./import-member.ts";
import type { MemberLocation } from "./layout/index.ts";

/** Like `importInPlace`, for a tool that may run as root and has not locked the directory. */
export async function importAsOwner(
  { dataDir, walDir }: MemberLocation,
  tools: MemberTools,
): ReturnType<typeof importInPlace> {
  const owner = await findDataOwner(dataDir);
  if (owner === undefined) await rejectLinksIn(walDir);
  return actAs(owner, async () => {
    const lock = await acquireDataDir(dataDir, tools);
    return importInPlace({ dataDir, walDir, onlyStartable: true }, tools).finally(() => lock.release());
  });
}
