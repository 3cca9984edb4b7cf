// Each member has its own backups. Without a bucket, only a running member can tell that it has a newer one.
import type { ClientOptions } from "../../client/light/index.ts";
import { clockErrorMsMax } from "../backup/limits.ts";
import type { ChosenPoint } from "../backup/recorded.ts";
import { formatTime } from "../backup/revision-at-time.ts";
import { AdminError } from "../error.ts";
import { fetchMemberReport } from "../observe/fetch-report.ts";
import type { RestoreSubject } from "./plan-restore.ts";

const requestTimeoutMs = 3_000;
/** The timers spread the members' daily backups over half an hour, and each of those counts as the latest. */
const sameRunMsMax = 60 * 60 * 1_000;

interface Cluster extends Pick<RestoreSubject, "known" | "settings"> {
  readonly clientOptions: ClientOptions;
  readonly nowMs: number;
}

/** @throws {AdminError} if another member reports a verified backup that is clearly newer than the point */
export async function rejectOlderPoint(
  { atMs = 0, backup, revision }: ChosenPoint,
  { clientOptions, known, nowMs, settings }: Cluster,
): Promise<void> {
  const query = async ({ id, name, clientUrls: [url] }: Cluster["known"]["members"][number]) => {
    if (id === undefined || name === settings.name) return [];
    const report = await fetchMemberReport(clientOptions, { id, url, timeoutMs: requestTimeoutMs });
    return report?.backupAtMs ? [{ name, takenAtMs: report.backupAtMs }] : [];
  };
  const pointMs = Math.max(atMs, backup.takenAtMs);
  const [newest] = (await Promise.all(known.members.map(query)))
    .flat()
    .filter(({ takenAtMs }) => takenAtMs > pointMs + sameRunMsMax && takenAtMs <= nowMs + clockErrorMsMax)
    .sort((a, b) => b.takenAtMs - a.takenAtMs);
  if (newest === undefined) return;
  throw new AdminError(
    `${newest.name} has a newer backup, of ${formatTime(newest.takenAtMs)}: run the command there, or pass --revision ${revision} for the state of ${formatTime(pointMs)}. Nothing was changed`,
  );
}
