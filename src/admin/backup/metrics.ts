// The files for node_exporter's textfile collector: one of the backups, one of the recorder. Everything except the last
// run is read from the directory, so that a failed run does not forget the last success.
import { errorMessage } from "../../platform/base/index.ts";
import { asOwnerOfName, replaceFile } from "../../platform/host/index.ts";
import type { Backup } from "./backup-directory.ts";
import type { RecorderState } from "./state-files.ts";

interface BackupState {
  readonly directory: string;
  readonly kept: number;
  readonly isLastVerified: boolean;
  readonly isCopied: boolean;
  /** The newest verified backup; undefined if there is none. */
  readonly newest: (Backup & { readonly sizeBytes: number }) | undefined;
  readonly run: { readonly isSuccess: boolean; readonly endedAt: Date; readonly durationMs: number };
}

/** The help text of each gauge, by metric name. */
export const backupMetrics = {
  etcd_backup_last_success_timestamp_seconds:
    "When the newest verified backup was taken, since 1970; 0 if there is none.",
  etcd_backup_last_success_size_bytes: "Size of the newest verified backup.",
  etcd_backup_last_success_revision: "Revision of the newest verified backup.",
  etcd_backup_kept: "Verified backups that are kept.",
  etcd_backup_last_verified: "0 if no majority of the members confirmed the hash of the newest backup, otherwise 1.",
  etcd_backup_last_copy_success: "0 if the last attempt to copy the backups failed, otherwise 1.",
  etcd_backup_last_run_success: "Whether the last run saved, test-restored and copied a backup: 1 or 0.",
  etcd_backup_last_run_timestamp_seconds: "When the last run ended, since 1970.",
  etcd_backup_last_run_duration_seconds: "How long the last run took.",
} as const;

export function formatBackupMetrics({ directory, kept, isLastVerified, isCopied, newest, run }: BackupState): string {
  const values: Readonly<Record<keyof typeof backupMetrics, number>> = {
    etcd_backup_last_success_timestamp_seconds: (newest?.takenAtMs ?? 0) / 1_000,
    etcd_backup_last_success_size_bytes: newest?.sizeBytes ?? 0,
    etcd_backup_last_success_revision: newest?.revision ?? 0,
    etcd_backup_kept: kept,
    etcd_backup_last_verified: isLastVerified ? 1 : 0,
    etcd_backup_last_copy_success: isCopied ? 1 : 0,
    etcd_backup_last_run_success: run.isSuccess ? 1 : 0,
    etcd_backup_last_run_timestamp_seconds: run.endedAt.getTime() / 1_000,
    etcd_backup_last_run_duration_seconds: run.durationMs / 1_000,
  };
  return formatGauges(backupMetrics, values, directory);
}

/** The help text of each gauge. Lag is exported as a timestamp, whose age keeps growing if the recorder dies. */
export const recorderMetrics = {
  etcd_backup_changes_current_timestamp_seconds:
    "Everything written until this time is recorded, since 1970; the recorder's lag is its age.",
  etcd_backup_changes_revision: "Last revision known to be recorded.",
  etcd_backup_changes_last_copy_success: "0 if the last copy of the recorded changes failed, otherwise 1.",
} as const;

export function formatRecorderMetrics(directory: string, state: RecorderState): string {
  const values = {
    etcd_backup_changes_current_timestamp_seconds: state.currentAtMs / 1_000,
    etcd_backup_changes_revision: state.revision,
    etcd_backup_changes_last_copy_success: state.copyFailure === undefined ? 1 : 0,
  };
  return formatGauges(recorderMetrics, values, directory);
}

/** Returns the path of the recorder's metrics file, which is next to the metrics file of the backups. */
export function recorderMetricsPath(metricsFile: string): string {
  return metricsFile.replace(/\.prom$/, ".changes.prom");
}

function formatGauges<Name extends string>(
  helps: Readonly<Record<Name, string>>,
  values: Readonly<Record<Name, number>>,
  directory: string,
): string {
  const label = `{directory="${escaped(directory)}"}`;
  return (Object.keys(helps) as Name[])
    .map((name) => `# HELP ${name} ${helps[name]}\n# TYPE ${name} gauge\n${name}${label} ${values[name]}\n`)
    .join("");
}

function escaped(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

/** The file is world-readable because it contains no keys or values of the cluster. */
const fileMode = 0o644;

/** Replaces the file atomically. The collector ignores the temporary file, whose name does not end in .prom. */
export async function writeMetricsFile(path: string, text: string): Promise<void> {
  try {
    await asOwnerOfName(path, () => replaceFile(path, text, { mode: fileMode }));
  } catch (error) {
    throw new Error(`cannot write ${path}: ${errorMessage(error)}`, { cause: error });
  }
}
