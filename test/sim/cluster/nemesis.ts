import type { Random } from "../../../src/platform/base/index.ts";
import { type Message, MessageType } from "../../../src/raft/index.ts";
import { between, chance, pick, pickSome } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import { healthyDisk } from "../world/machine-disks.ts";
import { healthyLink, type LinkConditions, type Network } from "../world/network.ts";
import type { Trace } from "../world/trace.ts";
import type { VirtualLoop } from "../world/virtual-loop.ts";

export interface NemesisDeps {
  readonly loop: VirtualLoop;
  readonly random: Random;
  readonly trace: Trace;
  readonly network: Network;
  readonly machines: readonly Machine[];
  readonly faultIntervalMs: number;
  readonly firstStartCutPerMille: number;
  count(fault: string): void;
}

type Fault = (nemesis: Nemesis) => void;

/** Relative frequency of each kind of fault. */
const faults: readonly (readonly [weight: number, fault: Fault])[] = [
  [10, (nemesis) => nemesis.partition()],
  [6, (nemesis) => nemesis.isolateLeader()],
  [8, (nemesis) => nemesis.cutOneWay()],
  [8, (nemesis) => nemesis.storm()],
  [16, (nemesis) => nemesis.heal()],
  [10, (nemesis) => nemesis.crashOne()],
  [6, (nemesis) => nemesis.crashLeader()],
  [2, (nemesis) => nemesis.crashAll()],
  [5, (nemesis) => nemesis.stopOne()],
  [6, (nemesis) => nemesis.holdOne()],
  [6, (nemesis) => nemesis.slowDisk()],
  [4, (nemesis) => nemesis.fullDisk()],
  [2, (nemesis) => nemesis.failDisk()],
  [4, (nemesis) => nemesis.moveLeader()],
  [4, (nemesis) => nemesis.falseAlarm()],
  [6, (nemesis) => nemesis.hound()],
  [6, (nemesis) => nemesis.pinch()],
  [6, (nemesis) => nemesis.interruptReplication()],
];
const weights = faults.reduce((sum, [weight]) => sum + weight, 0);

/** Causes faults. All of them end, by themselves or with `endAllFaults`. */
export class Nemesis {
  readonly #deps: NemesisDeps;
  #isWell = false;
  /** Until when the first snapshot after the end of the faults may stall. */
  #lastStallUntilMs = 0;
  /** See `interruptReplication`. `acknowledgements`: how many the leader of `term` may still get; -1 once isolated. */
  #interruption = { untilMs: -1, term: 0, acknowledgements: 0 };

  constructor(deps: NemesisDeps) {
    this.#deps = deps;
  }

  async run(isOver: () => boolean): Promise<void> {
    const { loop, random, faultIntervalMs } = this.#deps;
    while (!isOver()) {
      await loop.sleep(between(random, [0, 2 * faultIntervalMs]));
      if (isOver()) return;
      let dice = random.below(weights);
      const [, fault] = faults.find(([weight]) => {
        dice -= weight;
        return dice < 0;
      })!;
      fault(this);
    }
  }

  /** Like `run`, but first the leader of a healthy cluster is paused until it is replaced and short leases are due. */
  async runAfterLeaderPause(isOver: () => boolean): Promise<void> {
    const { loop } = this.#deps;
    await loop.sleep(4_000);
    const leader = this.#leader();
    if (leader !== undefined && !isOver()) {
      leader.hold(4_000);
      this.#note("process paused", [leader]);
      await loop.sleep(6_000);
    }
    await this.run(isOver);
  }

  /** Ends all faults. */
  endAllFaults(): void {
    const { loop, network, machines } = this.#deps;
    if (!this.#isWell) this.#lastStallUntilMs = loop.nowMs + 3_000;
    this.#isWell = true;
    network.setConditions(healthyLink);
    for (const machine of machines) {
      machine.disks.setConditions(healthyDisk);
      machine.switchOn();
    }
  }

  partition(): void {
    const { machines, random } = this.#deps;
    const side = pickSome(random, machines, 1 + random.below(machines.length - 1));
    this.separate(side, { bothWays: true });
    this.#note("partition", side);
  }

  isolateLeader(): void {
    const leader = this.#leader();
    if (leader === undefined) return;
    this.separate([leader], { bothWays: true });
    this.#note("leader cut off", [leader]);
  }

  cutOneWay(): void {
    const { machines, random } = this.#deps;
    const side = pickSome(random, machines, 1 + random.below(machines.length - 1));
    this.separate(side, { bothWays: false });
    this.#note("one-way partition", side);
  }

  storm(): void {
    const { random, network } = this.#deps;
    const conditions: LinkConditions = {
      isCut: false,
      lostPerMille: random.below(300),
      doubledPerMille: random.below(200),
      overtakingPerMille: random.below(500),
      delayMs: [0.1, between(random, [1, 250])],
    };
    network.setConditions(conditions);
    this.#note("lost, duplicated, reordered and delayed messages", []);
  }

  heal(): void {
    this.#deps.network.setConditions(healthyLink);
    this.#note("network heals", []);
  }

  crashOne(): void {
    const { machines, random } = this.#deps;
    this.#crash([pick(random, machines)]);
  }

  crashLeader(): void {
    const leader = this.#leader();
    if (leader !== undefined) this.#crash([leader]);
  }

  crashAll(): void {
    this.#crash(this.#deps.machines);
  }

  stopOne(): void {
    const { machines, random } = this.#deps;
    const machine = pick(random, machines);
    if (machine.running === undefined) return;
    this.#note("stop", [machine]);
    machine.stop();
    this.#switchOnLater(machine);
  }

  /** The process is paused: a suspended machine, or a blocked event loop. */
  holdOne(): void {
    const { machines, random } = this.#deps;
    const leader = this.#leader();
    const machine = leader !== undefined && chance(random, 500) ? leader : pick(random, machines);
    machine.hold(between(random, [100, 6_000]));
    this.#note("process paused", [machine]);
  }

  slowDisk(): void {
    const { machines, random, loop } = this.#deps;
    const machine = pick(random, machines);
    const syncMs = [1, between(random, [10, 2_000])] as const;
    machine.disks.setConditions({ ...healthyDisk, syncMs });
    loop.after(between(random, [500, 5_000]), () => machine.disks.setConditions(healthyDisk));
    this.#note("slow disk", [machine]);
  }

  fullDisk(): void {
    const { machines, random, loop } = this.#deps;
    const machine = pick(random, machines);
    machine.disks.setConditions({ ...healthyDisk, capacityBytes: machine.disks.files.usedBytes });
    loop.after(between(random, [500, 5_000]), () => machine.disks.setConditions(healthyDisk));
    this.#note("full disk", [machine]);
  }

  failDisk(): void {
    const { machines, random } = this.#deps;
    const machine = pick(random, machines);
    machine.failDisk();
    this.#note("disk error", [machine]);
  }

  moveLeader(): void {
    const { machines, random } = this.#deps;
    const leader = this.#leader()?.running;
    const target = pick(random, machines).id;
    if (leader === undefined || target === undefined) return;
    // Whether it succeeds or not.
    leader.incarnation.after(0, () => leader.member.moveLeader(target).catch(() => undefined));
    this.#note("leadership transferred", []);
  }

  /** Some members wrongly consider the leader gone: its streams broke, and something in between refuses connections. */
  falseAlarm(): void {
    const { machines, network, random } = this.#deps;
    const leader = this.#leader();
    const gone = leader?.id;
    if (leader === undefined || gone === undefined) return;
    for (const { id } of machines) {
      const endpoint = id === undefined || id === gone ? undefined : network.endpoint(id);
      if (endpoint === undefined || !chance(random, 700)) continue;
      const { incarnation, handler } = endpoint;
      incarnation.after(between(random, [0, 50]), () => handler.gone(gone));
    }
    this.#note("false alarm", [leader]);
  }

  /** For a while, every new leader is hit at once, in the middle of its first actions. */
  hound(): void {
    const { loop, random } = this.#deps;
    const untilMs = loop.nowMs + between(random, [3_000, 15_000]);
    this.#note("every new leader is hit", []);
    const cutPerMille = pick(random, [400, 1_000]);
    let struckTerm = 0;
    const poll = (): void => {
      if (loop.nowMs > untilMs || this.#isWell) return;
      const leader = this.#leader();
      const term = leader?.running?.member.raft.term ?? 0;
      if (leader !== undefined && term > struckTerm) {
        struckTerm = term;
        loop.after(between(random, [0, 40]), () => {
          if (!this.#isWell) this.#strike(leader, cutPerMille);
        });
      }
      loop.after(2, poll);
    };
    poll();
  }

  /**
   * For a while, each leader is isolated after a few acknowledgements of its entries, or none, and its predecessor
   * returns. So logs end in uncommitted entries of different terms, as in figure 8 of the raft paper.
   */
  interruptReplication(): void {
    const { loop, random } = this.#deps;
    const term = this.#leader()?.running?.member.raft.term ?? 0;
    this.#interruption = { untilMs: loop.nowMs + between(random, [5_000, 15_000]), term, acknowledgements: 0 };
    this.#note("leaders are isolated while they replicate", []);
  }

  /** Called with every message before it is sent. */
  observe({ type, from, term, entries, reject }: Message): void {
    const { loop, random, network, machines } = this.#deps;
    const state = this.#interruption;
    if (this.#isWell || loop.nowMs > state.untilMs || term < state.term) return;
    if (type === MessageType.appResp && !reject && state.acknowledgements > 0) state.acknowledgements--;
    if (type !== MessageType.app || entries.length === 0) return;
    if (term > state.term) {
      state.term = term;
      state.acknowledgements = pick(random, [0, 0, 1, 1, 2]);
    }
    if (state.acknowledgements !== 0) return;
    state.acknowledgements = -1;
    const leader = machines.filter(({ id }) => id === from);
    network.setConditions(healthyLink);
    this.separate(leader, { bothWays: true });
    this.#note("replicating leader cut off", leader);
  }

  /**
   * A leader with a slow disk continues with one follower, and loses power. The follower that was away returns, and the
   * other one is isolated: what two members have acknowledged must be on the disks of two.
   */
  pinch(): void {
    const { machines, random, loop, network } = this.#deps;
    const leader = this.#leader();
    if (leader === undefined) return;
    const others = machines.filter((machine) => machine !== leader);
    const [behind, ahead] = pickSome(random, others, 2);
    if (behind === undefined || ahead === undefined) return;
    network.setConditions(healthyLink);
    this.separate([behind], { bothWays: true });
    leader.disks.setConditions({ ...healthyDisk, syncMs: [20, 500] });
    this.#note("leader with a slow disk and one follower", [leader, ahead]);
    loop.after(between(random, [30, 600]), () => {
      leader.disks.setConditions(healthyDisk);
      if (this.#isWell) return;
      leader.crash("machine");
      loop.after(between(random, [20, 300]), () => leader.switchOn());
      network.setConditions(healthyLink);
      this.separate([ahead], { bothWays: true });
      this.#note("leader crashes, its follower is cut off", [leader, ahead]);
    });
  }

  /** A stalled upload matters most if nothing else happens after it, as no change of the leader ends it then. */
  stallsSnapshot(): boolean {
    const { loop, random } = this.#deps;
    if (!this.#isWell) return chance(random, 20);
    const isLast = loop.nowMs < this.#lastStallUntilMs;
    this.#lastStallUntilMs = 0;
    return isLast && chance(random, 500);
  }

  /** The power fails while a new member creates its files, or soon after. */
  firstStart(machine: Machine): void {
    const perMille = this.#deps.firstStartCutPerMille;
    const fault = "power cut in a first start";
    this.#cutSoon(machine, { perMille, withinMs: [10, 30, 300], fault });
  }

  /** The power fails while a snapshot's store is being installed. */
  takesSnapshot(machine: Machine): void {
    const fault = "power cut in a snapshot";
    this.#cutSoon(machine, { perMille: 400, withinMs: [30, 300], fault });
  }

  /** The power fails right after a snapshot was installed. */
  tookSnapshot(machine: Machine): void {
    const fault = "power cut after a snapshot";
    this.#cutSoon(machine, { perMille: 600, withinMs: [5, 50], fault });
  }

  /** The power fails while LevelDB has unsynced batches in two logs. */
  beginsStoreLog(machine: Machine): void {
    const fault = "power cut after a new log of the store";
    this.#cutSoon(machine, { perMille: 100, withinMs: [150, 400], fault });
  }

  #cutSoon(
    machine: Machine,
    cut: { readonly perMille: number; readonly withinMs: readonly number[]; readonly fault: string },
  ): void {
    const { random, loop } = this.#deps;
    if (this.#isWell || !chance(random, cut.perMille)) return;
    loop.after(between(random, [0, pick(random, cut.withinMs)]), () => {
      if (this.#isWell) return;
      this.#note(cut.fault, [machine]);
      machine.crash("machine");
      loop.after(between(random, [20, 1_000]), () => machine.switchOn());
    });
  }

  #strike(leader: Machine, cutPerMille: number): void {
    const { machines, random, loop, network } = this.#deps;
    network.setConditions({ ...healthyLink, delayMs: [0.1, between(random, [1, 20])] });
    if (chance(random, cutPerMille)) {
      this.separate([leader], { bothWays: chance(random, 700) });
      this.#note("new leader cut off", [leader]);
      return;
    }
    // It returns before an election timeout, while one of the others is away.
    leader.crash(chance(random, 800) ? "machine" : "process");
    loop.after(between(random, [20, 500]), () => leader.switchOn());
    const others = machines.filter((machine) => machine !== leader);
    const away = pick(random, others);
    if (chance(random, 700)) this.separate([away], { bothWays: true });
    this.#note("new leader crashes", [leader, away]);
  }

  #crash(machines: readonly Machine[]): void {
    const { random } = this.#deps;
    this.#note(machines.length > 1 ? "all crash" : "crash", machines);
    for (const machine of machines) {
      machine.crash(chance(random, 500) ? "machine" : "process");
      this.#switchOnLater(machine);
    }
  }

  #switchOnLater(machine: Machine): void {
    const { loop, random } = this.#deps;
    loop.after(between(random, chance(random, 700) ? [50, 2_000] : [2_000, 15_000]), () => machine.switchOn());
  }

  separate(side: readonly Machine[], { bothWays }: { readonly bothWays: boolean }): void {
    const { machines, network } = this.#deps;
    const cut = { ...network.conditions, isCut: true };
    const others = machines.filter((machine) => !side.includes(machine));
    for (const { id: one } of side) {
      for (const { id: other } of others) {
        if (one === undefined || other === undefined) continue;
        network.setLink(one, other, cut);
        if (bothWays) network.setLink(other, one, cut);
      }
    }
  }

  /** The leader with the highest term, if several members consider themselves leader. */
  #leader(): Machine | undefined {
    const leaders = this.#deps.machines.filter(({ running }) => running?.member.raft.isLeader);
    const term = (machine: Machine): number => machine.running!.member.raft.term;
    return leaders.sort((a, b) => term(b) - term(a))[0];
  }

  #note(fault: string, machines: readonly Machine[]): void {
    this.#deps.count(fault);
    const names = machines.map(({ name }) => name).join(" ");
    this.#deps.trace.add(`fault: ${fault} ${names}`);
  }
}
