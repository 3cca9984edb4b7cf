import { decodePayload, type Member } from "../../../src/server/core/index.ts";
import { deleteOf, putOf, rangeOf } from "../../support/history/messages.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { chance } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { Site } from "./site.ts";

const anything = "any value";

export function identify({ users }: Member) {
  return users.isAuthEnabled ? users.identify({ token: undefined, commonName: () => "root" }) : undefined;
}

type LedgerDeps = Pick<Site, "random" | "plan" | "connection">;

interface Write {
  /** Undefined for a delete. */
  readonly value: string | undefined;
  /** Set while the write must survive. Its entry is at or before this index. */
  acknowledgedAt: number | undefined;
}

/**
 * Writes and reads keys, and knows what each may contain. Unlike a check of linearizability, it can allow for exactly
 * the loss that an operator's command has announced. The writes to one key must not overlap.
 */
export class Ledger {
  operations = 0;
  readonly #site: LedgerDeps;
  readonly #writes = new Map<string, Write[]>();
  /** The highest revision that a put has returned. */
  #revision = 0;

  constructor(site: LedgerDeps) {
    this.#site = site;
  }

  get keys(): string[] {
    return [...this.#writes.keys()];
  }

  /** @returns whether the write was acknowledged. @throws {SimulationFailure} if it has got an earlier revision */
  async write(machine: Machine, key: string): Promise<boolean> {
    const { random, plan, connection } = this.#site;
    const value = chance(random, 100) ? undefined : `${key} ${this.operations}`.padEnd(plan.valueBytesMin, ".");
    const write: Write = { value, acknowledgedAt: undefined };
    this.operations++;
    const before = this.#revision;
    let revision: number | undefined;
    const response = await connection.call(machine, async (member) => {
      this.#historyOf(key).push(write);
      if (value === undefined)
        await member.kv.deleteRange(deleteOf({ kind: "delete", key, end: "" }), identify(member));
      else ({ revision } = await member.kv.put(putOf({ kind: "put", key, value, lease: 0n }), identify(member)));
      return member.raft.committedIndex;
    });
    if (response.kind !== "answered") return false;
    write.acknowledgedAt = response.result;
    if (revision !== undefined && revision <= before)
      throw new SimulationFailure("no revision is used twice", `${machine.name} returned ${revision} after ${before}`);
    this.#revision = Math.max(this.#revision, revision ?? 0);
    return true;
  }

  /** @returns whether there was a response. @throws {SimulationFailure} if it was wrong */
  async read(machine: Machine, key: string): Promise<boolean> {
    const request = rangeOf({ kind: "range", key, end: "", revision: 0, serializable: false });
    this.operations++;
    const response = await this.#site.connection.call(machine, async (member) => {
      const [payload] = (await member.kv.range(request, identify(member))).payloads;
      return payload && decodePayload(payload).value.toString();
    });
    if (response.kind !== "answered") return false;
    const writes = this.#historyOf(key);
    const last = writes.findLast(({ acknowledgedAt }) => acknowledgedAt !== undefined)!;
    if (last.value === anything) return true;
    // A write without a response may take effect at any later time.
    if (writes.some((one) => one.value === response.result && (one === last || one.acknowledgedAt === undefined)))
      return true;
    const detail = `${machine.name} has ${response.result?.slice(0, 20)} in ${key}; ${last.value?.slice(0, 20)} was acknowledged at index ${last.acknowledgedAt}`;
    throw new SimulationFailure("reads return the last acknowledged write", detail);
  }

  /** An operator has given up the writes after this index. */
  giveUp(index: number): void {
    for (const write of [...this.#writes.values()].flat())
      if (write.acknowledgedAt! > index) write.acknowledgedAt = undefined;
  }

  /** The cluster was restored from a salvage, whose report has listed these keys as lost or uncertain. */
  restore({ listed, mayLackKeys }: { readonly listed: ReadonlySet<string>; readonly mayLackKeys: boolean }): void {
    // The simulated restore leaves the revision as it is, unlike `etcdctl restore`.
    this.#revision = 0;
    for (const [key, writes] of this.#writes) {
      for (const write of writes) write.acknowledgedAt &&= 0;
      if (listed.has(key)) writes.push({ value: anything, acknowledgedAt: 0 });
      else if (mayLackKeys) writes.push({ value: undefined, acknowledgedAt: undefined });
    }
  }

  #historyOf(key: string): Write[] {
    if (!this.#writes.has(key)) this.#writes.set(key, [{ value: undefined, acknowledgedAt: 0 }]);
    return this.#writes.get(key)!;
  }
}
