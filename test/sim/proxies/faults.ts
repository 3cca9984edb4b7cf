import { Nemesis } from "../cluster/nemesis.ts";
import { between, chance, pick } from "../world/dice.ts";
import type { Machine } from "../world/machine.ts";
import { healthyDisk } from "../world/machine-disks.ts";
import { type Members, memberUrls, urlOf } from "./members.ts";
import { type Fault, faultClasses } from "./plan.ts";
import type { SimulatedProxy } from "./proxy.ts";
import type { World } from "./world.ts";

interface Target {
  readonly world: World;
  readonly members: Members;
  readonly proxy: SimulatedProxy;
  readonly machine: Machine;
  readonly nemesis: Nemesis;
  readonly durationMs: number;
}

const slowLink = { delayMs: 50, bytesPerMs: 2_000 };

/** A fault lasts for `durationMs`, unless it returns a promise. */
const causes: Record<Fault, (target: Target) => unknown> = {
  "short election"({ world, members, nemesis }) {
    for (const machine of members.machines) nemesis.separate([machine], { bothWays: true });
    return world.pause(1_000, 2_300);
  },
  "leader transfer"({ world, nemesis }) {
    nemesis.moveLeader();
    return world.pause(100, 500);
  },
  async "all disks slow"({ world, members, durationMs }) {
    const syncMs = pick(world.random, [300, 900, 2_000]);
    for (const { disks } of members.machines) disks.setConditions({ ...healthyDisk, syncMs: [0.9 * syncMs, syncMs] });
    await world.loop.sleep(durationMs);
    for (const { disks } of members.machines) disks.setConditions(healthyDisk);
    await world.loop.sleep(syncMs);
  },
  "all members paused"({ world, members }) {
    const pauseMs = between(world.random, [500, 4_000]);
    for (const machine of members.machines) machine.hold(pauseMs + world.random.below(100));
    return world.loop.sleep(pauseMs + 100);
  },
  "all links slow": ({ world }) => memberUrls.map((url) => world.streams.conditions.set(url, slowLink)),
  "member crashes": ({ world, machine }) => machine.crash(pick(world.random, ["process", "machine"] as const)),
  "member stops": ({ world, members, machine, durationMs }) =>
    members.stop(machine).then(() => world.loop.sleep(durationMs)),
  "member paused": ({ machine, durationMs }) => machine.hold(durationMs),
  "member cut off": ({ machine, nemesis }) => nemesis.separate([machine], { bothWays: true }),
  "silent link": ({ world, machine }) => world.streams.conditions.set(urlOf(machine), { isSilent: true }),
  "slow link": ({ world, machine }) => world.streams.conditions.set(urlOf(machine), slowLink),
  "forgotten connections": ({ world, machine }) =>
    world.streams.conditions.set(urlOf(machine), { forgottenAtMs: world.loop.nowMs }),
  async "proxy restarts"({ world, proxy }) {
    if (chance(world.random, 500)) await proxy.stop();
    proxy.process.incarnation.end();
    await world.pause(10, 2_000);
    proxy.start();
  },
  "faults of the cluster simulation"({ world, nemesis, durationMs }) {
    const untilMs = world.loop.nowMs + durationMs;
    return nemesis.run(() => world.loop.nowMs >= untilMs);
  },
};

/** Causes one of the plan's faults, and resolves when all members run again. */
export async function causeFault(world: World, members: Members, proxies: readonly SimulatedProxy[]): Promise<void> {
  const { loop, random, plan, trace, count } = world;
  const { machines, network } = members;
  const fault = pick(random, plan.faults);
  const watchers = members.countWatchers();
  const machine = chance(random, 500) ? machines[watchers.indexOf(Math.max(...watchers))]! : pick(random, machines);
  const nemesis = new Nemesis({ ...plan, loop, random, trace, count, machines, network, faultIntervalMs: 1_000 });
  const durationMs = between(random, [200, 10_000]);
  members.faulty = faultClasses[fault] === "member failure" ? machine : undefined;
  count(fault);
  trace.add(`fault: ${fault} ${members.faulty?.name ?? ""}`);
  world.record(faultClasses[fault]);
  const lasting = causes[fault]({ world, members, proxy: pick(random, proxies), machine, nemesis, durationMs });
  await (lasting instanceof Promise ? lasting : loop.sleep(durationMs));
  trace.add("the fault ends");
  nemesis.endAllFaults();
  world.streams.conditions.clear();
  await members.startAll();
  members.faulty = undefined;
}
