// Decides what a member does about its data. It is pure, and docs/internals/storage.md lists the rules. A plan covers
// both the WAL and the backend, so nothing is changed for the sake of one while the other would still prevent a start.
import { humanBytes } from "../../../platform/base/index.ts";
import type { ClusterMember } from "../../../store/membership/index.ts";
import { chooseRemedy } from "./choose-remedy.ts";
import { planLog } from "./decide-log.ts";
import type { BackendStep, ClusterFacts, Decision, Facts, Obstacle, Plan, Remedy } from "./facts.ts";
import { spareBytes } from "./limits.ts";
import { createObstacle, isQuorum } from "./positions.ts";

const alone: ClusterFacts = { peers: [], voters: 1, clusterId: undefined, isMixed: false, quorum: undefined };

export function decide(facts: Facts): Decision {
  const { log, backend, forcedBy, isRunning } = facts;
  if (log.kind === "unknown") return refuse({ kind: "replace-or-salvage" });
  if (log.kind === "conflict") return { kind: "wait", obstacle: conflict };
  if (backend.kind === "newer") return refuse({ kind: "upgrade" });
  if (log.kind === "misplaced") return refuse({ kind: "text", text: log.remedy });
  if (log.kind === "intact" && backend.kind === "intact") return { kind: "start" };
  const isForced = forcedBy !== undefined;
  const isAlone = isForced || facts.others.length === 0;
  if (facts.position === undefined)
    return refuse(isForced ? { kind: "salvage", at: undefined } : { kind: "replace-or-salvage" });
  const cluster = isAlone ? alone : facts.cluster;
  if (cluster === undefined) return { kind: "survey" };
  if (cluster.quorum?.isRemoved)
    return refuse({ kind: "rejoin" }, "the member has been permanently removed from its cluster");
  const plan = planRepair(facts, cluster);
  if (isRunning) return decideWhileRunning(plan, { ...facts, cluster });
  if (plan.kind === "repair") {
    if (plan.backend.kind === "keep" && plan.log.kind === "keep") return { kind: "start" };
    if (!facts.isDiskFailing) return plan;
  }
  const obstacle = plan.kind === "repair" ? failingDisk : plan;
  const canRun = backend.kind === "damaged" && backend.opens && planLog(facts, cluster).kind === "keep";
  // A member that would at once restart for another attempt waits instead.
  const running = { ...facts, failures: { ...facts.failures, fetch: undefined }, isRunning: true };
  if (canRun && decide(running).kind === "run") return { kind: "run", obstacle };
  const isFinal = isAlone || (log.kind === "damaged" && !log.opens && (!facts.isAutomatic || cluster.isMixed));
  return { kind: isFinal ? "refuse" : "wait", obstacle };
}

/** Whether so many backends are damaged, including this running member's, that the cluster must reject writes. */
export function isBeyondRepair({ peers, voters, quorum, isMixed }: ClusterFacts = alone): boolean {
  const otherVoters = peers.filter(({ member }) => !member.isLearner).length;
  return !isMixed && !isQuorum(otherVoters - (quorum?.damagedVoters ?? 0), voters);
}

const failingDisk = createObstacle("the disk is probably failing", { kind: "allow-repairs" });
const conflict = createObstacle("the other members were probably reverted to older copies, such as disk snapshots", {
  kind: "choose-history",
});

function refuse(remedy: Remedy, reason = ""): Decision {
  return { kind: "refuse", obstacle: createObstacle(reason, remedy) };
}

/** Checksums keep damaged data from clients, so a member runs on until leaving cannot make anything worse. */
function decideWhileRunning(plan: Plan | Obstacle, facts: Facts & { readonly cluster: ClusterFacts }): Decision {
  const { cluster } = facts;
  const run = (reason: string, remedy: Remedy): Decision => ({ kind: "run", obstacle: createObstacle(reason, remedy) });
  if (plan.kind === "obstacle") return { kind: "run", obstacle: plan };
  if (facts.isAutomatic && cluster.quorum?.majority.length) return plan;
  if (facts.isDiskFailing) return { kind: "run", obstacle: failingDisk };
  if (cluster.isMixed) return run("not all members support automatic repair", { kind: "restart" });
  if (!facts.isAutomatic) return run("automatic repair is off", { kind: "restart" });
  // Writes stop in any case. But a copy that no majority confirms is taken only at a start by the operator.
  if (isBeyondRepair(cluster))
    return plan.backend.kind === "replay" ? plan : run("no majority has intact data", { kind: "restart" });
  const members = cluster.peers.filter(({ position }) => position === "silent").map(({ member }) => member);
  const remedy: Remedy =
    members.length > 0 ? { kind: "start", members, otherwise: { kind: "restart" } } : { kind: "restart" };
  return run("its repair waits for a majority that agrees", remedy);
}

function planRepair(facts: Facts, cluster: ClusterFacts): Plan | Obstacle {
  const log = planLog(facts, cluster);
  if (log.kind === "obstacle") return log;
  const backend = planBackend(facts, { cluster, indexMin: log.kind === "rewrite" ? log.indexMin : 0 });
  return backend.kind === "obstacle" ? backend : { kind: "repair", backend, log };
}

interface BackendNeed {
  readonly cluster: ClusterFacts;
  readonly indexMin: number;
}

function planBackend(facts: Facts, need: BackendNeed): BackendStep | Obstacle {
  const { backend, failures, freeBytes } = facts;
  const { quorum } = need.cluster;
  if (backend.kind === "diverged" && !facts.isAutomatic)
    return createObstacle("automatic repair is off", { kind: "enable-repair" });
  const steps = [planLocally(facts, need), planFetch(facts, need)].filter((step) => step !== undefined);
  const untried = steps.filter(({ kind }) => failures[kind === "fetch" ? "fetch" : "local"] === undefined);
  const step = untried.find(({ bytes }) => bytes <= freeBytes);
  if (step !== undefined) return step;
  if (untried.length > 0) {
    const bytes = Math.min(...untried.map((one) => one.bytes));
    return createObstacle(`its repair needs ${humanBytes(bytes)} of free disk space`, { kind: "free-space", bytes });
  }
  if (steps.length > 0)
    return createObstacle(`its repair has failed (${failures.fetch ?? failures.local})`, { kind: "retry" });
  const reason =
    quorum?.intact.length || backend.kind === "diverged"
      ? "its repair waits for a majority that agrees"
      : "no intact copy is available";
  return createObstacle(reason, chooseRemedy(facts, need.cluster));
}

function planLocally({ backend, replayable }: Facts, { indexMin }: BackendNeed): BackendStep | undefined {
  if (backend.kind === "intact") return backend.index >= indexMin ? { kind: "keep", bytes: 0 } : undefined;
  // A replay could reproduce a divergence.
  if (replayable === undefined || indexMin > 0 || backend.kind === "diverged") return undefined;
  // A segment stores each key twice, and a directory.
  const bytes = Math.ceil(1.25 * replayable.bytes) + spareBytes;
  if (backend.kind === "behind" && backend.index >= replayable.fromIndex) return { kind: "catch-up", bytes };
  return replayable.fromIndex === 0 ? { kind: "replay", bytes } : undefined;
}

function planFetch(facts: Facts, need: BackendNeed): BackendStep | undefined {
  const { cluster } = need;
  const indexMin = Math.max(need.indexMin, facts.replayable?.fromIndex ?? facts.position!.commit.index);
  const from = chooseSources(facts, { cluster, indexMin });
  if (from.length === 0) return undefined;
  const sizes = cluster.peers.flatMap(({ position }) =>
    typeof position === "string" ? [] : (position.store?.bytes ?? []),
  );
  // The download and the backend that is built from it exist at the same time.
  return {
    kind: "fetch",
    from,
    indexMin,
    bytes: 2 * (sizes.length > 0 ? Math.max(...sizes) : facts.backendBytes) + spareBytes,
  };
}

/**
 * A copy of a diverged member could give the wrong data a majority, so the members are compared first. If too few are
 * intact for that, the cluster may need this member's vote, and any copy is accepted, unless this member has diverged.
 */
function chooseSources({ backend }: Facts, { cluster, indexMin }: BackendNeed): readonly ClusterMember[] {
  const { quorum, voters, peers } = cluster;
  if (backend.kind === "diverged" || isQuorum(quorum?.intact.length ?? 0, voters)) return quorum?.majority ?? [];
  if (quorum?.intact.length) return quorum.intact;
  return peers
    .filter(({ position }) =>
      typeof position === "string" ? position === "unsupported" : (position.store?.index ?? -1) >= indexMin,
    )
    .map(({ member }) => member);
}
