import {
  dataDirLockName,
  inspectDataDir,
  isImportUnfinished,
  isReplacementUnfinished,
  type MemberLocation,
  memberPaths,
} from "../platform/host/index.ts";
import { isFileLocked } from "../store/datadir/index.ts";
import { AdminError } from "./error.ts";

/** "unfinished" is an import or a restore that the next start completes. */
type DataState = "empty" | "proxy" | "member" | "unfinished" | "upstream" | "upstream in use";

export async function inspectData({ dataDir }: MemberLocation): Promise<DataState> {
  const { holds } = await inspectDataDir(dataDir, { lockName: dataDirLockName, applianceStore: "member/store" }).catch(
    ({ message }: Error) => Promise.reject(new AdminError(message)),
  );
  if (holds === "upstream") return (await isFileLocked(memberPaths(dataDir).upstreamStore)) ? "upstream in use" : holds;
  return (await isReplacementUnfinished(dataDir)) || (await isImportUnfinished(dataDir)) ? "unfinished" : holds;
}
