import type { Random } from "../../../src/platform/base/index.ts";
import { makePlan, type Plan } from "../cluster/plan.ts";
import { chance, pick, pickSome } from "../world/dice.ts";
import { type Cause, faultCauses } from "./exceptions.ts";

/** Each kind of load, with the per mille of runs that have it. */
const loadChances = {
  watches: 850,
  leases: 400,
  locks: 400,
  library: 400,
  "slow readers": 500,
  "large values": 400,
  compactions: 400,
  /** Nobody writes after the first third of the run. */
  idle: 300,
  users: 500,
  /** The next three need users. */
  "expiring tokens": 500,
  "revoked permissions": 300,
  "user limits": 700,
  "small budget": 250,
  /** Members allow so few streams on a connection that proxies need further connections. */
  "few streams": 250,
  restore: 100,
} as const;
export type Load = keyof typeof loadChances;

/**
 * What each fault may do to the clients of a proxy.
 * - `slowness`: delay them.
 * - `member failure`: fail what cannot continue at another member.
 * - `outage`: fail anything.
 */
export const faultClasses = {
  "short election": "slowness",
  "leader transfer": "slowness",
  "all disks slow": "slowness",
  "all members paused": "slowness",
  "all links slow": "slowness",
  "member crashes": "member failure",
  "member stops": "member failure",
  "member paused": "member failure",
  "member cut off": "member failure",
  "silent link": "member failure",
  "slow link": "member failure",
  "forgotten connections": "member failure",
  "proxy restarts": "outage",
  "faults of the cluster simulation": "outage",
} as const satisfies Record<string, Cause>;
export type Fault = keyof typeof faultClasses;

export interface ProxyPlan extends Plan {
  readonly loads: readonly Load[];
  readonly faults: readonly Fault[];
}

export const progressNotifyMs = 1_000;
export const shortTokenTtlMs = 4_000;
export const fewStreamsMax = 12;
export const limitedWatchesMax = 5;

/** A run has few kinds of faults, because a severe one would excuse the errors that a mild one must not cause. */
export function makeProxyPlan(random: Random): ProxyPlan {
  const severities = pick<readonly Cause[]>(random, [["slowness"], ["member failure"], faultCauses]);
  const faults = (Object.keys(faultClasses) as Fault[]).filter((fault) => severities.includes(faultClasses[fault]));
  return {
    ...makePlan(random),
    ...{ memberCount: 3, clockDrift: 0, encodes: false, preVote: true, changesMembers: false, corruptCheckMs: 0 },
    ...{ valueBytesMin: 0, messageBytesMax: 1 << 20, pageCacheBytesMax: 1 << 30, firstStartCutPerMille: 0 },
    ...{ snapshotEntries: 100_000, catchUpEntries: 5_000 },
    storeHabits: { writeBufferBytes: 256 << 10, backgroundDelayMsMax: 20 },
    loads: (Object.keys(loadChances) as Load[]).filter((load) => chance(random, loadChances[load])),
    faults: pickSome(random, faults, severities.length + random.below(2)),
  };
}
