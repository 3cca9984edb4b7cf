// A starting member moves the request of `etcdctl cluster recover` into its record before it changes the WAL, and ends
// it before it contacts other members.
import { type Clock, type Disk, type Logger, MarkerFile, markerNames } from "../../../platform/base/index.ts";
import { type RecoveryMarker, recoveryFormat } from "../layout/index.ts";
import type { StateRecord } from "./state-record.ts";

type LastEntry = Pick<RecoveryMarker, "lastTerm" | "lastIndex">;

interface RecoveryDeps {
  readonly record: StateRecord;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disk: Disk;
}

/** Whether this start has to force a new cluster. Ends a request that no longer applies. */
export async function claimRecovery(log: LastEntry, deps: RecoveryDeps): Promise<boolean> {
  const { record, clock, logger } = deps;
  const isAtEnd = ({ lastTerm, lastIndex }: LastEntry): boolean =>
    lastTerm === log.lastTerm && lastIndex === log.lastIndex;
  const claimed = record.state.recovery;
  // If the log has changed since the claim, an interrupted recovery changed it and must be completed.
  if (claimed !== undefined && !isAtEnd(claimed)) return true;
  const file = requestFile(deps);
  const request = (await file.read()) ?? claimed;
  if (request === undefined) return false;
  if (request !== "damaged" && clock.wallMs() <= request.expiresAtMs && isAtEnd(request)) {
    await record.update({ recovery: request });
    await file.remove();
    return true;
  }
  const outdated = request !== "damaged" && isAtEnd(request) ? "it has expired" : "the cluster has had a leader since";
  const reason = request === "damaged" ? "the file is damaged" : outdated;
  logger.warn("ignoring the request of etcdctl cluster recover", { path: file.path, reason });
  await endRecovery(deps);
  return false;
}

/** Call this once the recovery's changes are durable in the WAL. */
export async function endRecovery(deps: RecoveryDeps): Promise<void> {
  await requestFile(deps).remove();
  if (deps.record.state.recovery !== undefined) await deps.record.update({ recovery: undefined });
}

function requestFile({ disk, record }: RecoveryDeps): MarkerFile<RecoveryMarker> {
  return new MarkerFile(disk, `${record.dir}/${markerNames.recover}`, recoveryFormat);
}
