// systemd stops the units that require etcd together with it, but does not start them with it. A database may be among
// them. They are noted in /run before the stop, so that a repeated command starts them after an interrupted one.

import { readFile, rm } from "node:fs/promises";
import { parseStringList, splitPair } from "../platform/config/index.ts";
import { isRoot, replaceFile } from "../platform/host/index.ts";
import { runSystemctl, showUnit } from "./service.ts";

const stopRelations = ["RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"];

export class DependentUnits {
  readonly #unit: string;
  readonly #path: string;
  /** A unit whose start fails with etcd's is started again after a rollback. */
  #noted: readonly string[] = [];

  constructor(unit: string) {
    this.#unit = unit.replace(/\.service$/, "");
    this.#path = `/run/${this.#unit}.stopped-units`;
  }

  /** The units that a command has stopped, and not started yet. */
  async listStopped(): Promise<string[]> {
    const saved = (await readFile(this.#path, "utf8").catch(() => "")).match(/\S+/g) ?? [];
    return [...new Set([...this.#noted, ...saved])];
  }

  /** Those, and the running units that would stop with the unit, directly or not. */
  async list(): Promise<string[]> {
    const own = `${this.#unit}.service`;
    const reached = new Set([own]);
    const found = new Set(await this.listStopped());
    for (const unit of reached) {
      const shown = new Map((await showUnit(unit, ["ActiveState", ...stopRelations])).map(splitPair));
      if (unit !== own && /^(active|activating|reloading)$/.test(shown.get("ActiveState") ?? "")) found.add(unit);
      for (const other of stopRelations.flatMap((name) => parseStringList(shown.get(name) ?? ""))) reached.add(other);
    }
    return [...found].sort();
  }

  /** A note for a plan, if there is any such unit. */
  async describe(): Promise<string[]> {
    const units = await this.list();
    return units.length === 0
      ? []
      : [`these units stop with ${this.#unit}, and are started again: ${units.join(", ")}`];
  }

  /** Call this just before the unit is stopped. */
  async note(): Promise<void> {
    this.#noted = await this.list();
    if (this.#noted.length === 0) return;
    await replaceFile(this.#path, `${this.#noted.join("\n")}\n`, { mode: 0o644 }).catch((error: unknown) => {
      // polkit may let another user stop the unit.
      if (isRoot()) throw error;
    });
  }

  /** Starts the noted units without waiting for them. @throws {Error} */
  async start(): Promise<undefined> {
    const units = await this.listStopped();
    for (const unit of units) {
      // A transient unit no longer exists once it has stopped.
      const isStartable = (await showUnit(unit, ["CanStart"])).includes("CanStart=yes");
      if (isStartable) await runSystemctl(["start", "--no-block", unit]);
    }
    if (units.length > 0) await rm(this.#path, { force: true });
  }
}
