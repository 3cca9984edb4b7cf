// Each member has its own backups. Without a bucket, only a running member can tell that it has a newer one.
import type { ClientOptions } from "../../client/light/index.ts";
import { type ConditionReport, conditionsPath, formatHexId } from "../../platform/base/index.ts";
import { clockErrorMsMax } from "../backup/limits.ts";
import type { ChosenPoint } from "../backup/recorded.ts";
import { formatTime } from "../backup/revision-at-time.ts";
import { AdminError } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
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
    if (id === undefined || url === undefined || name === settings.name) return [];
    const request = { path: conditionsPath, timeoutMs: requestTimeoutMs };
    const report = JSON.parse(
      (await fetchPage({ ...clientOptions, endpoints: [url] }, request)).text,
    ) as ConditionReport;
    const isThatMember = report.role === "member" && report.memberId === formatHexId(id);
    return isThatMember && report.backupAtMs ? [{ name, takenAtMs: report.backupAtMs }] : [];
  };
  const pointMs = Math.max(atMs, backup.takenAtMs);
  const [newest] = (await Promise.all(known.members.map((member) => query(member).catch(() => []))))
    .flat()
    .filter(({ takenAtMs }) => takenAtMs > pointMs + sameRunMsMax && takenAtMs <= nowMs + clockErrorMsMax)
    .sort((a, b) => b.takenAtMs - a.takenAtMs);
  if (newest === undefined) return;
  throw new AdminError(
    `${newest.name} has a newer backup, of ${formatTime(newest.takenAtMs)}: run the command there, or pass --revision ${revision} for the state of ${formatTime(pointMs)}. Nothing was changed`,
  );
}
