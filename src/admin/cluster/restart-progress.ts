// Progress of a rolling restart, so that an interrupted one can resume. The file holds the start time of each member's
// process at the beginning. A member with a different start time has been restarted since, but perhaps not checked.

import { homedir } from "node:os";
import { join } from "node:path";
import type { Environment } from "../run-child.ts";
import { parseProgress } from "./plan.ts";

/** Older progress is ignored, and a new restart begins. */
const validMs = 24 * 3_600_000;

interface RestartProgress {
  readonly at: string;
  /** Seconds since 1970, by member ID in hex. */
  readonly startedAt: Readonly<Record<string, number>>;
}

interface Started {
  readonly id: bigint;
  readonly process: { readonly startedAtSeconds: number };
}

export function locateRestartProgress(env: Environment, clusterId: string): string {
  const home = env.XDG_STATE_HOME || join(env.HOME || homedir(), ".local/state");
  return join(home, "etcdctl", `restart-${clusterId}.json`);
}

/** Undefined if there is nothing to resume. */
export function parseRestartProgress(text: string | undefined, now: Date): RestartProgress | undefined {
  const saved = parseProgress<RestartProgress>(text);
  return saved && now.getTime() - new Date(saved.at).getTime() < validMs ? saved : undefined;
}

export function beginRestart(members: readonly Started[], now: Date): RestartProgress {
  const times = members.map(({ id, process }) => [id.toString(16), process.startedAtSeconds]);
  return { at: now.toISOString(), startedAt: Object.fromEntries(times) };
}

export function isRestarted({ startedAt }: RestartProgress, { id, process }: Started): boolean {
  const before = startedAt[id.toString(16)];
  return before !== undefined && before !== process.startedAtSeconds;
}
