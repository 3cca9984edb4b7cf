// The CA's file and its lock, which etcdctl and the members of this machine share.

import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { errorMessage } from "../../platform/base/index.ts";
import { pathExists, readTrusted } from "../../platform/host/index.ts";
import { type DataDirLock, tryLock } from "../../store/datadir/layout/index.ts";
import { AdminError, ioFailure } from "../error.ts";
import { type CaState, parseCaState } from "./ca-state.ts";
import type { FileWriter } from "./file-writer.ts";

export const caFileName = "authority.json";
export const caLockName = ".lock";

const lockTimeoutMs = 10_000;
const lockRetryMs = 20;

export interface CaPlace {
  readonly directory: string;
  /** Whether members replicate the CA among themselves and renew certificates with it. Otherwise it is offline. */
  readonly isShared: boolean;
  readonly writer: FileWriter;
}

/** All methods throw `AdminError`. */
export class CaFile {
  readonly place: CaPlace;
  readonly path: string;
  #lock: DataDirLock | undefined;

  constructor(place: CaPlace) {
    this.place = place;
    this.path = join(place.directory, caFileName);
  }

  /** Does not parse the file, which may have megabytes. If it is inaccessible, `read` reports why. */
  exists(): Promise<boolean> {
    return pathExists(this.path).catch(async () => (await this.read()) !== undefined);
  }

  /** Returns undefined if the file does not exist. No lock is needed, because the file is replaced atomically. */
  async read(): Promise<CaState | undefined> {
    let text: string;
    try {
      text = (await readTrusted(this.path)).toString();
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw ioFailure(`cannot read ${this.path}: ${errorMessage(cause)}`, { cause });
    }
    try {
      return parseCaState(text);
    } catch (cause) {
      const advice = this.place.isShared
        ? "delete it, and another member sends its copy; without one, restore it from a backup"
        : "restore it from a backup";
      throw ioFailure(`cannot use ${this.path}: it is damaged; ${advice}`, { cause });
    }
  }

  async write(state: CaState): Promise<void> {
    await this.#writeTo(this.path, state);
  }

  /** @returns the path of the file, which nothing reads */
  async writeAside(state: CaState, now: Date): Promise<string> {
    const path = `${this.path}.before-${now.toISOString().replace(/[-:]|\.\d+/g, "")}`;
    await this.#writeTo(path, state);
    return path;
  }

  async #writeTo(path: string, state: CaState): Promise<void> {
    await this.place.writer.write(path, `${JSON.stringify(state, undefined, 2)}\n`, 0o600);
  }

  async lock(): Promise<void> {
    const { directory, isShared, writer } = this.place;
    if (writer.isDryRun) return;
    const deadlineMs = performance.now() + lockTimeoutMs;
    try {
      await writer.makeDirectory(directory, { isHandedOver: isShared });
      for (;;) {
        this.#lock = await writer.withLockFile(join(directory, caLockName), tryLock);
        if (this.#lock !== undefined) return;
        if (performance.now() > deadlineMs) throw new Error("another etcdctl is using it");
        await pause(lockRetryMs);
      }
    } catch (cause) {
      if (cause instanceof AdminError) throw cause;
      throw ioFailure(`cannot use ${directory}: ${errorMessage(cause)}`, { cause });
    }
  }

  unlock(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }
}
