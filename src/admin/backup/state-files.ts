// What backups and the recorder remember between runs, as JSON in the backup directory. Each file has one writer. No
// restore depends on them: without them, only the configured endpoints are known.
//
//   .etcd-backup-cluster     written by each backup
//   .etcd-backup-recorder    written by the recorder every few seconds
//   .etcd-backup-not-copied  why the last backup could not be copied elsewhere
//   ACCEPT-PREFIX            the operator's consent to copy to a place with other backups; removed when it was used
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { readTrusted, replaceFile } from "../../platform/host/index.ts";
import type { AuthState } from "../../store/datadir/index.ts";

export interface RememberedMember {
  /** The member ID in hexadecimal. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

export interface ClusterView {
  /** The cluster ID in hexadecimal. */
  readonly clusterId: string;
  readonly members: readonly RememberedMember[];
}

export interface ClusterState {
  /** Undefined if the server did not identify its cluster. */
  readonly view?: ClusterView | undefined;
  /** The endpoints that were configured for the backup. `view` is no fallback for unrelated endpoints. */
  readonly configured: readonly string[];
  /** The name of the backup for which this state was written. */
  readonly backup: string;
  /** The time of the first backup after the last restore or recovery. Earlier changes do not continue later backups. */
  readonly historySinceMs: number;
  readonly isContinuous: boolean;
}

export interface RecorderState {
  readonly isStopped: boolean;
  /** Set while the recorder makes a backup of its own. */
  readonly isBackingUp?: boolean;
  /** All writes up to this time are recorded. Before the first confirmation, it is the recorder's start time. */
  readonly currentAtMs: number;
  /** The machine's uptime at `currentAtMs`, which does not jump with the wall clock. */
  readonly currentAtUptimeMs: number;
  /** The last revision known to be recorded; 0 if there is none. */
  readonly revision: number;
  /** The name of the backup that the changes follow. */
  readonly backup?: string | undefined;
  readonly view?: ClusterView | undefined;
  /** The cluster's state at `currentAtMs`, if it is known. */
  readonly auth?: AuthState | undefined;
  /** Why nothing is being recorded. */
  readonly failure?: string | undefined;
  /** Why the last attempt to copy the changes elsewhere failed. */
  readonly copyFailure?: string | undefined;
}

const clusterStateName = ".etcd-backup-cluster";
const copyFailureName = ".etcd-backup-not-copied";
export const consentName = "ACCEPT-PREFIX";
export const recorderStateName = ".etcd-backup-recorder";
export const recorderLockName = ".etcd-backup-changes-lock";

export async function readClusterState(directory: string): Promise<ClusterState | undefined> {
  const state = await readJson<ClusterState>(join(directory, clusterStateName));
  return Array.isArray(state?.configured) ? state : undefined;
}

export async function readRecorderState(directory: string): Promise<RecorderState | undefined> {
  const state = await readJson<RecorderState>(join(directory, recorderStateName));
  return typeof state?.currentAtMs === "number" ? state : undefined;
}

export function writeClusterState(directory: string, state: ClusterState): Promise<void> {
  return replaceFile(join(directory, clusterStateName), JSON.stringify(state), { mode: 0o600 });
}

export function writeRecorderState(directory: string, state: RecorderState): Promise<void> {
  return replaceFile(join(directory, recorderStateName), JSON.stringify(state), { mode: 0o600 });
}

export interface CopyFailure {
  readonly reason: string;
  /** The regular backups that have no copy, oldest first, including those that the retention has removed. */
  readonly uncopied?: readonly string[];
}

export function readCopyFailure(directory: string): Promise<CopyFailure | undefined> {
  return readJson<CopyFailure>(join(directory, copyFailureName));
}

export function writeCopyFailure(directory: string, failure: CopyFailure | undefined): Promise<void> {
  const path = join(directory, copyFailureName);
  return failure === undefined
    ? rm(path, { force: true })
    : replaceFile(path, JSON.stringify(failure), { mode: 0o600 });
}

/** Says which backups were never copied; undefined if none. */
export function describeUncopied(
  uncopied: readonly string[],
  kept: readonly { readonly name: string }[],
): string | undefined {
  if (uncopied.length === 0) return undefined;
  const names =
    uncopied.length > 2
      ? `${uncopied.length} backups from ${uncopied[0]} to ${uncopied.at(-1)}`
      : uncopied.join(" and ");
  const removed = uncopied.filter((name) => !kept.some((backup) => backup.name === name)).length;
  return `never copied: ${names}${removed === 0 ? "" : `, of which the retention has removed ${removed}`}`;
}

/** The state of the last backup, with the members that the recorder has seen since. */
export async function recallCluster(directory: string): Promise<ClusterState | undefined> {
  const [cluster, recorder] = [await readClusterState(directory), await readRecorderState(directory)];
  if (cluster === undefined || recorder?.backup !== cluster.backup) return cluster;
  return { ...cluster, view: recorder.view ?? cluster.view };
}

/** Undefined if the file is missing or damaged. */
async function readJson<T>(path: string): Promise<T | undefined> {
  try {
    return JSON.parse((await readTrusted(path)).toString()) as T;
  } catch {
    return undefined;
  }
}
