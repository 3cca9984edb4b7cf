import { markerNames, writeFile } from "../../../src/platform/base/index.ts";
import type { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import type { Remedy } from "../../../src/server/core/repair/facts.ts";
import { recoveryMarkerPath } from "../../../src/store/datadir/layout/index.ts";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { numberOf, peerUrlOf } from "../cluster/plan.ts";
import { isWholeBackendDamaged } from "../world/damage-file.ts";
import { pick } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { Ledger } from "./ledger.ts";
import { salvageAndRestore } from "./salvage.ts";
import type { Site } from "./site.ts";

const { AlarmAction, AlarmRequest } = etcdserverpb;

/** Follows the remedies that members name, and knows nothing else about their state. */
export class Operator {
  readonly #site: Site;
  readonly #ledger: Ledger;
  readonly #installed = new Set<bigint>();
  readonly #givenUp = new Set<bigint | undefined>();
  #hasAcceptedLoss = false;
  #backup: MemoryDisk | undefined;

  constructor(site: Site, ledger: Ledger) {
    this.#site = site;
    this.#ledger = ledger;
  }

  takeBackup(): void {
    this.#backup = this.#site.machines[0]!.disks.files.crashed({ unsynced: "kept" });
  }

  /** Follows the remedy of any one member. @throws {SimulationFailure} if none has one */
  async followRemedy(): Promise<void> {
    const { machines, random, trace, count } = this.#site;
    const direct = machines.flatMap((machine) => {
      const remedy = this.#findRemedy(machine);
      // These refer to the remedy of another member.
      const isElsewhere = remedy?.kind === "doctor" || (remedy?.kind === "salvage" && remedy.at !== undefined);
      return remedy === undefined || isElsewhere ? [] : { machine, remedy };
    });
    const { running } = machines[0]!;
    // The recovery has not taken place. Its command would have failed, and doctor names it for any lost quorum.
    if (
      direct.length === 0 &&
      machines.length === 1 &&
      running !== undefined &&
      running.member.status.peers.length > 1
    ) {
      return this.recover(machines[0]!, running.member.raft.lastIndex);
    }
    if (direct.length === 0) throw new SimulationFailure("a member prints a remedy", this.describe());
    const { machine, remedy } = pick(random, direct);
    const { kind } = remedy;
    trace.add(`operator follows ${machine.name}: ${kind}\n${this.describe()}`);
    count(`remedy: ${kind}`);
    const hasQuorum = machines.some((one) => one.running?.member.raft.isLeader);
    if (kind === "accept-loss") {
      this.#giveUp(remedy.index);
      this.#hasAcceptedLoss = true;
      await this.#write(machine, `/data/member/${markerNames.acceptLoss}${remedy.index}`, "");
    } else if (kind === "recover")
      await this.recover(this.#site.find(`m${numberOf(remedy.at.peerUrls[0]!)}`)!, remedy.index);
    else if (kind === "replace" || (kind === "replace-or-salvage" && hasQuorum)) this.#site.retire(machine);
    else if (kind === "salvage" || kind === "replace-or-salvage") await this.#salvage(machine, kind !== "salvage");
    else if (kind === "restart" || kind === "retry") await this.#restart(machine);
    else throw new SimulationFailure("a remedy is a command", this.describe());
  }

  describe(): string {
    const describe = (one: Machine): string =>
      `${one.name} (${one.running ? "runs" : "down"}): ${one.condition?.detail} => ${one.condition?.remedy || this.#site.refusals.get(one)}`;
    return this.#site.machines.map(describe).join("\n");
  }

  /** Like `etcdctl cluster recover`. If its request is lost, the survivor is left without a quorum. */
  async recover(survivor: Machine, index: number): Promise<void> {
    const { machines, loop } = this.#site;
    for (const machine of machines.filter((one) => one !== survivor)) {
      this.#givenUp.add(machine.id);
      this.#site.retire(machine);
    }
    await loop.sleep(3_000);
    this.#giveUp(index);
    if (survivor.running === undefined) return;
    const { lastTerm, lastIndex } = survivor.running.member.raft;
    await this.#write(
      survivor,
      recoveryMarkerPath("/data"),
      JSON.stringify({ lastTerm, lastIndex, expiresAtMs: 2 ** 50 }),
    );
    await this.#restart(survivor);
  }

  /** One step towards the planned members. @returns whether the cluster has them */
  async resize(): Promise<boolean> {
    const site = this.#site;
    // The lost entries may have added a member, which then reports that it is not one.
    if (this.#hasAcceptedLoss) for (const one of site.machines.filter(({ isRetired }) => isRetired)) site.retire(one);
    const response = await site.connection.call(pick(site.random, site.machines), async (member) => {
      const { members: api, clusterId } = member;
      const members = await api.list({ linearizable: true });
      // `cluster recover` does this too.
      for (const { memberId, alarm } of member.alarms.replicated().filter((one) => this.#givenUp.has(one.memberId))) {
        await member.alarms.request(AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberId, alarm }));
      }
      const lost = members.find(({ peerUrls }) => site.find(`m${numberOf(peerUrls[0]!)}`) === undefined);
      const learner = members.find(({ isLearner }) => isLearner);
      if (lost?.name === "" && lost.isLearner && !this.#installed.has(lost.id)) {
        this.#installed.add(lost.id);
        site.add(numberOf(lost.peerUrls[0]!), { clusterId, memberId: lost.id, members }).switchOn();
      } else if (lost !== undefined) await api.remove(lost.id);
      else if (learner !== undefined && members.length <= site.plan.memberCount) await api.promote(learner.id);
      else if (members.length >= site.plan.memberCount + site.learners) return true;
      else await api.add({ peerUrls: [peerUrlOf(site.takeNumber())], isLearner: true });
      return false;
    });
    return response.kind === "answered" && response.result;
  }

  /**
   * A member that has lost its ID with both its WAL and its backend may have nothing left to salvage. So may one whose
   * whole backend is damaged, because the WAL has no entries after a restore or a repair.
   */
  async #salvage(machine: Machine, hasLostId: boolean): Promise<void> {
    await salvageAndRestore(machine, {
      site: this.#site,
      ledger: this.#ledger,
      backup: hasLostId || isWholeBackendDamaged(machine) ? this.#backup : undefined,
    });
  }

  /** Members that could be started are running by now, or lost. */
  #findRemedy(machine: Machine): Remedy | undefined {
    let remedy =
      machine.action ?? (machine.running === undefined ? this.#site.refusals.get(machine)?.action : undefined);
    while (remedy?.kind === "start") remedy = remedy.otherwise;
    return remedy;
  }

  #giveUp(index: number): void {
    this.#ledger.giveUp(index);
    this.#site.log = new LogChecker();
  }

  /** The simulated disk takes its time from the member's process, which may have exited. */
  async #write({ disks }: Machine, path: string, text: string): Promise<void> {
    disks.files.configure({});
    await writeFile(disks.files, path, Buffer.from(text));
    disks.setConditions(disks.conditions);
  }

  async #restart(machine: Machine): Promise<void> {
    machine.crash("process");
    await this.#site.loop.sleep(10);
    machine.switchOn();
  }
}
