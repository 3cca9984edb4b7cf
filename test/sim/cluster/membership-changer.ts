import type { Random } from "../../../src/platform/base/index.ts";
import type { ClusterMember, JoinedCluster, Member } from "../../../src/server/core/index.ts";
import { between, chance, pick } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import type { Trace } from "../world/trace.ts";
import type { VirtualLoop } from "../world/virtual-loop.ts";
import { Connection, type Response } from "./connection.ts";
import { numberOf, peerUrlOf } from "./plan.ts";

export interface MembershipChangerDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly trace: Trace;
  /** Grows and shrinks with the cluster. */
  readonly machines: Machine[];
  /** Minimum number of members, besides learners. */
  readonly votersMin: number;
  /** A new voter is down at first, and together with the damaged members that may be half of the cluster. */
  readonly addsOnlyLearners: boolean;
  createMachine(number: number, join: JoinedCluster): Machine;
  count(fault: string): void;
}

type Members = readonly ClusterMember[];
const pauseMs = [200, 2_500] as const;
/** How many members the cluster may have above the minimum. */
const surplusMax = 2;

/** An operator that adds, promotes and removes members, and creates and retires the machines for them. */
export class MembershipChanger {
  readonly #deps: MembershipChangerDeps;
  readonly #connection: Connection;
  #nextNumber: number;

  constructor(deps: MembershipChangerDeps) {
    this.#deps = deps;
    this.#connection = new Connection(deps.loop, deps.random);
    this.#nextNumber = deps.machines.length + 1;
  }

  async run(isOver: () => boolean): Promise<void> {
    const { loop, random } = this.#deps;
    while (!isOver()) {
      await loop.sleep(between(random, pauseMs));
      const members = isOver() ? undefined : await this.#members();
      if (members !== undefined && !isOver()) await this.#change(members);
    }
  }

  /** The machines match the cluster's members, and all are voters. False: call it again. */
  async settle(): Promise<boolean> {
    const members = await this.#members();
    if (members === undefined) return false;
    const learner = members.find(({ isLearner }) => isLearner);
    if (learner === undefined) return true;
    await this.#send("promote a learner", (member) => member.members.promote(learner.id));
    return false;
  }

  async #change(members: Members): Promise<void> {
    const { random, votersMin, machines } = this.#deps;
    const voters = members.filter(({ isLearner }) => !isLearner);
    const learner = members.find(({ isLearner }) => isLearner);
    if (learner !== undefined && chance(random, 600)) {
      await this.#send("promote a learner", (member) => member.members.promote(learner.id));
    } else if (voters.length > votersMin && chance(random, 500)) {
      const { id } = pick(random, members);
      await this.#send("remove a member", (member) => member.members.remove(id));
    } else if (machines.length < votersMin + surplusMax) {
      const peerUrls = [peerUrlOf(this.#nextNumber++)];
      const isLearner = chance(random, 600) || this.#deps.addsOnlyLearners;
      const what = isLearner ? "add a learner" : "add a voter";
      await this.#send(what, (member) => member.members.add({ peerUrls, isLearner }));
    }
    // Whatever the response was: the next list of members shows the result.
  }

  /** The members; when it resolves there are machines for all of them, and no others. */
  async #members(): Promise<Members | undefined> {
    const response = await this.#send(undefined, async (member) => ({
      clusterId: member.clusterId,
      members: await member.members.list({ linearizable: true }),
    }));
    if (response?.kind !== "answered") return undefined;
    const { clusterId, members } = response.result;
    this.#setUp(members, clusterId);
    this.#scrap(members);
    return members;
  }

  #setUp(members: Members, clusterId: bigint): void {
    const { machines, createMachine } = this.#deps;
    for (const { id: memberId, peerUrls } of members) {
      const number = numberOf(peerUrls[0]!);
      const name = `m${number}`;
      if (machines.some((machine) => machine.name === name)) continue;
      const machine = createMachine(number, { clusterId, memberId, members });
      machines.push(machine);
      machine.switchOn();
    }
  }

  #scrap(members: Members): void {
    const { machines } = this.#deps;
    const isMember = ({ name }: Machine): boolean =>
      members.some(({ peerUrls }) => `m${numberOf(peerUrls[0]!)}` === name);
    for (const machine of machines.filter((one) => !isMember(one))) {
      machine.retire();
      machines.splice(machines.indexOf(machine), 1);
    }
  }

  async #send<Result>(
    what: string | undefined,
    work: (member: Member) => Promise<Result>,
  ): Promise<Response<Result> | undefined> {
    const { machines, random, trace, count } = this.#deps;
    const machine = pick(random, machines);
    const response = await this.#connection.call(machine, work);
    if (what === undefined) return response;
    const outcome = response.kind === "error" ? response.error.message : response.kind;
    trace.add(`operator: ${what} at ${machine.name}: ${outcome}`);
    if (response.kind === "answered") count(what);
    return response;
  }
}
