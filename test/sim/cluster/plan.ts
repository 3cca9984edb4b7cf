import type { Random } from "../../../src/platform/base/index.ts";
import type { JoinedCluster, MemberOptions } from "../../../src/server/core/index.ts";
import { optionsInTest } from "../../../src/server/core/testing/options-in-test.ts";
import { between, chance, pick } from "../world/dice.ts";
import type { ClockFaults } from "../world/machine-clock.ts";
import type { StoreProfile } from "../world/machine-disks.ts";

/** The parameters of a run, determined by its seed before it begins. */
export interface Plan {
  readonly memberCount: number;
  /** Messages are encoded as on a real network. */
  readonly encodes: boolean;
  /** Maximum drift of clocks. */
  readonly clockDrift: number;
  readonly clients: {
    readonly keyValue: number;
    readonly readers: number;
    readonly lease: number;
    readonly watch: number;
  };
  /** Mean time between two faults. */
  readonly faultIntervalMs: number;
  /** Per mille of first starts that end in a power cut. The next start is a first start again. */
  readonly firstStartCutPerMille: number;
  readonly preVote: boolean;
  readonly snapshotEntries: number;
  readonly catchUpEntries: number;
  /** Small: each entry is sent in its own message. */
  readonly messageBytesMax: number;
  /** Per mille of members that receive a snapshot as files of the database. */
  readonly takesFilesPerMille: number;
  readonly storeHabits: StoreProfile;
  /** Large values fill the store's logs, so that much data follows a lost page. */
  readonly valueBytesMin: number;
  /** With a small cache, readers load pages from the disk while compaction replaces them. */
  readonly pageCacheBytesMax: number;
  /** Members are added and removed. */
  readonly changesMembers: boolean;
  readonly strictReconfigCheck: boolean;
  /** Interval at which the leader compares the data of all members; 0: never. */
  readonly corruptCheckMs: number;
}

export const electionTimeoutMs = 1_000;

export function makePlan(random: Random): Plan {
  const pageCacheBytesMax = pick(random, [0, 80 << 10, 1 << 30, 1 << 30]);
  return {
    memberCount: chance(random, 250) ? 5 : 3,
    encodes: chance(random, 500),
    clockDrift: chance(random, 500) ? 0 : 0.03,
    clients: { keyValue: 3 + random.below(3), readers: 2, lease: 1 + random.below(2), watch: 2 },
    faultIntervalMs: 500 + random.below(3_000),
    firstStartCutPerMille: pick(random, [100, 300, 900]),
    preVote: chance(random, 800),
    snapshotEntries: pick(random, [20, 50, 200, 100_000]),
    catchUpEntries: pick(random, [5, 10, 50, 5_000]),
    messageBytesMax: chance(random, 500) ? 1 : 1 << 20,
    takesFilesPerMille: chance(random, 500) ? 1_000 : 500,
    storeHabits: {
      writeBufferBytes: pick(random, [1, 4, 16, 64, 256]) << 10,
      backgroundDelayMsMax: pick(random, [0, 20, 1_000]),
    },
    // Without a cache, a history of many pages is the interesting one.
    valueBytesMin: pageCacheBytesMax === 0 ? 9_000 : pick(random, [0, 0, 1_500]),
    changesMembers: chance(random, 400),
    strictReconfigCheck: chance(random, 300),
    corruptCheckMs: chance(random, 500) ? 4_000 : 0,
    pageCacheBytesMax,
  };
}

export function drawClockFaults(random: Random, { clockDrift }: Plan): ClockFaults {
  return {
    rate: 1 + between(random, [-clockDrift, clockDrift]),
    wallOffsetMs: random.below(10_000) - 5_000,
    sliceGapMsMax: chance(random, 500) ? 0 : 20,
    preemptionsPerMille: pick(random, [0, 100, 500, 900]),
  };
}

/** URL of machine `number`. */
export function peerUrlOf(number: number): string {
  return `http://10.0.0.${number}:2380`;
}

/** The machine with this URL. */
export function numberOf(peerUrl: string): number {
  return Number(/10\.0\.0\.(\d+):/.exec(peerUrl)?.[1]);
}

const nameOf = (number: number): string => `m${number}`;

/** `join`: for a machine that is added to a running cluster. */
export function optionsOf(number: number, plan: Plan, join?: JoinedCluster): MemberOptions {
  const numbers = Array.from({ length: plan.memberCount }, (_, place) => place + 1);
  return optionsInTest({
    name: nameOf(number),
    ...(join === undefined ? {} : { join }),
    initialCluster: numbers.map((one) => ({ name: nameOf(one), peerUrls: [peerUrlOf(one)] })),
    initialClusterToken: "simulation",
    advertiseClientUrls: [`http://10.0.0.${number}:2379`],
    heartbeatIntervalMs: electionTimeoutMs / 10,
    electionTimeoutMs,
    preVote: plan.preVote,
    strictReconfigCheck: plan.strictReconfigCheck,
    snapshotEntries: plan.snapshotEntries,
    catchUpEntries: plan.catchUpEntries,
    // As with little memory: entries are dropped for their size, and as soon as all members have them.
    ...(plan.catchUpEntries === 50 && { logBytesMax: 32 << 10, backendBacklogBytesMax: 2 << 10 }),
    messageBytesMax: plan.messageBytesMax,
    pageCacheBytesMax: plan.pageCacheBytesMax,
    stepKeys: 1,
    compactionBatchRecords: 20,
    corruptCheckMs: plan.corruptCheckMs,
    compactHashCheckMs: plan.corruptCheckMs,
  });
}
