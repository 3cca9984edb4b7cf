// Progress of a rolling restart, so that an interrupted one can resume. The file holds the start time of each member's
// process at the beginning. A member with a different start time has been restarted since, but perhaps
// not checked.

import { mkdir, readFile, rm } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { replaceFile } from "../../platform/host/index.ts";
import { recordChange } from "../durable-changes.ts";
import type { TaskOptions } from "./options.ts";

/** Older progress is ignored, and a new restart begins. */
const validMs = 24 * 3_600_000;

interface SavedProgress {
  readonly at: string;
  /** Seconds since 1970, by member ID in hex. */
  readonly startedAt: Readonly<Record<string, number>>;
}

export class RestartProgress {
  readonly #path: string;
  readonly #begun: SavedProgress;
  /** Whether this continues an interrupted restart. */
  readonly isContinued: boolean;

  private constructor(path: string, begun: SavedProgress, isContinued: boolean) {
    this.#path = path;
    this.#begun = begun;
    this.isContinued = isContinued;
  }

  /** Loads saved progress, if any. Writes nothing. */
  static async open(
    { env, now }: TaskOptions,
    clusterId: bigint,
    startedAt: ReadonlyMap<bigint, number>,
  ): Promise<RestartProgress> {
    const home = env.XDG_STATE_HOME || join(env.HOME || homedir(), ".local/state");
    const path = join(home, "etcdctl", `restart-${clusterId.toString(16)}.json`);
    const former = await readSavedProgress(path);
    const ageMs = now().getTime() - new Date(former?.at ?? 0).getTime();
    if (former !== undefined && ageMs < validMs) return new RestartProgress(path, former, true);
    const times = [...startedAt].map(([id, seconds]) => [id.toString(16), seconds]);
    const begun = { at: now().toISOString(), startedAt: Object.fromEntries(times) };
    return new RestartProgress(path, begun, false);
  }

  get begunAt(): string {
    return this.#begun.at;
  }

  isRestarted(id: bigint, startedAtSeconds: number): boolean {
    const before = this.#begun.startedAt[id.toString(16)];
    return before !== undefined && before !== startedAtSeconds;
  }

  async save(): Promise<void> {
    await mkdir(join(this.#path, ".."), { recursive: true });
    await replaceFile(this.#path, JSON.stringify(this.#begun), { mode: 0o600 });
    recordChange("the restart is noted");
  }

  async remove(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}

async function readSavedProgress(path: string): Promise<SavedProgress | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as SavedProgress;
  } catch {
    return undefined;
  }
}
