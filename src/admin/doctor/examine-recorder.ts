// Findings about the recorder of continuous backups on this machine.
import type { Finding } from "../../platform/base/index.ts";
import { recorderLagMsMax } from "../backup/limits.ts";
import { uptimeMs } from "../backup/recorder-status.ts";
import { backupDirectoryDefault } from "../backup/settings.ts";
import { readClusterState, readRecorderState } from "../backup/state-files.ts";
import { finding } from "./catalog.ts";
import { type BackupCheck, findInstance } from "./examine-backups.ts";

const about = "backups";

/** Returns no findings unless continuous backup is running or configured for the directory. */
export async function examineRecorder(
  { path, serviceDirectory = backupDirectoryDefault }: BackupCheck,
  { now, nowUptimeMs = uptimeMs() }: { readonly now: Date; readonly nowUptimeMs?: number },
): Promise<Finding[]> {
  const directory = path || serviceDirectory;
  const unit = `etcd-backup-changes${findInstance(directory)}`;
  const state = await readRecorderState(directory);
  const isExpected = state !== undefined || (await readClusterState(directory))?.isContinuous === true;
  if (!isExpected) return [];
  if (state === undefined || state.isStopped) return [finding("recorder-stopped", about, { path: directory, unit })];
  // Both clocks are consulted, because the wall clock can jump and the uptime is reset by a reboot.
  const [byClock, byUptime] = [now.getTime() - state.currentAtMs, nowUptimeMs - state.currentAtUptimeMs];
  const lagMs = byUptime >= 0 && (byUptime <= recorderLagMsMax || byClock < 0) ? byUptime : Math.max(byClock, 0);
  const lagSeconds = Math.floor(lagMs / 1_000);
  const { revision, failure: reason = null, copyFailure } = state;
  return [
    lagMs > recorderLagMsMax
      ? finding("recorder-behind", about, { lagSeconds, reason, unit })
      : finding("recorder-current", about, { lagSeconds, revision }),
    ...(copyFailure === undefined ? [] : [finding("recorder-copy-failed", about, { reason: copyFailure, unit })]),
  ];
}
