import { isFileLocked } from "../store/datadir/index.ts";
import {
  inspectDataDir,
  isReplacementUnfinished,
  type MemberLocation,
  memberPaths,
} from "../store/datadir/layout/index.ts";
import { AdminError } from "./error.ts";

/** "unfinished" is an interrupted import or restore. The next start completes it, or says what to do. */
export type DataState = "empty" | "proxy" | "member" | "unfinished" | "upstream" | "upstream in use";

export async function inspectData({ dataDir }: MemberLocation): Promise<DataState> {
  const { holds, notice } = await inspectDataDir(dataDir).catch(({ message }: Error) =>
    Promise.reject(new AdminError(message)),
  );
  if (holds === "upstream") return (await isFileLocked(memberPaths(dataDir).upstreamStore)) ? "upstream in use" : holds;
  return notice !== undefined || (await isReplacementUnfinished(dataDir)) ? "unfinished" : holds;
}
