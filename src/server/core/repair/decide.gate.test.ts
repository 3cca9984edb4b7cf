// Goal: no combination of facts leads to a decision that breaks a rule of docs/internals/storage.md. The facts are
// enumerated.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import type { DataPosition, PositionResponse } from "../../peer/index.ts";
import { votersUpTo } from "../testing/data-reports.ts";
import { decide, isBeyondRepair } from "./decide.ts";
import type { BackendState, ClusterFacts, Decision, Facts, LogState, Plan } from "./facts.ts";

const cause = "cause";
const both = [false, true];
const at = (index: number) => ({ index, term: 5 });
const members = votersUpTo(6).slice(1);

const logs: LogState[] = [
  { kind: "intact" },
  { kind: "misplaced", cause, remedy: "put it back" },
  ...(["none", "vote", "end", "entries"] as const).flatMap((loss) =>
    both.map((opens) => ({ kind: "damaged", cause, loss, opens }) as const),
  ),
];
const backends: BackendState[] = [
  { kind: "intact", index: 40 },
  { kind: "behind", cause, index: 20 },
  ...both.map((opens) => ({ kind: "damaged", cause, opens }) as const),
  { kind: "diverged", cause, opens: false },
  { kind: "newer", cause },
];

const running: DataPosition = {
  ...{ memberId: "1", clusterId: "9", voters: "same", role: "running", term: 7, last: at(40), commit: at(40) },
  ...{
    acceptedIndexes: [],
    canRaise: true,
    hasAllEntries: true,
    hasBackend: true,
    store: { index: 40, bytes: 1 << 20 },
  },
};
const waiting: DataPosition = { ...running, role: "waiting", store: undefined };
const peerStates = {
  silent: "silent",
  upstream: "unsupported",
  level: running,
  ahead: { ...running, last: at(50), commit: at(45), store: { index: 45, bytes: 1 << 20 } },
  changing: { ...running, voters: undefined },
  lostBackend: { ...waiting, hasBackend: false },
  lostEntries: { ...waiting, hasAllEntries: false },
} satisfies Record<string, PositionResponse>;
type PeerState = keyof typeof peerStates;

function clusterOf(voters: readonly PeerState[], learners: readonly PeerState[] = []): ClusterFacts {
  const peers = [...voters, ...learners].map((state, n) => {
    const known: PositionResponse = peerStates[state];
    const position = typeof known === "string" ? known : { ...known, memberId: `${n + 2}` };
    return { member: { ...members[n]!, isLearner: n >= voters.length }, position };
  });
  return { peers, voters: voters.length + 1, clusterId: 9n, isMixed: voters.includes("upstream"), quorum: undefined };
}

function* listClusters(): Generator<ClusterFacts> {
  const states = Object.keys(peerStates) as PeerState[];
  yield clusterOf([]);
  for (const [n, a] of states.entries()) {
    yield* [clusterOf([a]), clusterOf([], [a]), clusterOf([a], ["level"]), clusterOf([a, "level", "lostEntries"])];
    for (const b of states.slice(n)) yield clusterOf([a, b]);
    yield clusterOf([a, "level", "lostEntries", "lostBackend"]);
  }
  const intact = members.slice(0, 2);
  const healthy = {
    isRemoved: false,
    intact,
    damagedVoters: 0,
    majority: intact,
    leader: { index: 50, term: 7 },
  };
  const oneDamaged = { intact: intact.slice(1), damagedVoters: 1, majority: [] };
  for (const change of [{}, { isRemoved: true }, { majority: [] }, { leader: undefined }, oneDamaged]) {
    yield { ...clusterOf(["ahead", "ahead"]), quorum: { ...healthy, ...change } };
  }
}

function factsOf(log: LogState, backend: BackendState, cluster: ClusterFacts, fromIndex?: number): Facts {
  const hasAllEntries = log.kind !== "damaged" || log.loss === "none" || log.loss === "vote";
  const replays = fromIndex !== undefined && fromIndex <= (backend.kind === "behind" ? backend.index : 0);
  const hasBackend = backend.kind === "intact" || (backend.kind !== "diverged" && replays);
  return {
    ...{ log, backend, cluster, others: cluster.peers.map(({ member }) => member), backendBytes: 1 << 20 },
    position: { ...waiting, term: 5, hasAllEntries, hasBackend },
    replayable: fromIndex === undefined ? undefined : { fromIndex, bytes: 1 << 20 },
    ...{
      freeBytes: 1 << 30,
      isAutomatic: true,
      forcedBy: undefined,
      isRunning: false,
      isDiskFailing: false,
      failures: {},
    },
  };
}

const accepting = (facts: Facts, acceptedIndex: number): Facts => ({
  ...facts,
  position: { ...facts.position!, acceptedIndexes: [acceptedIndex] },
});

/** Each is applied or not, in all combinations. */
const variations: ((facts: Facts) => Facts | false)[] = [
  (facts) => ({ ...facts, isAutomatic: false }),
  (facts) => ({ ...facts, isDiskFailing: true }),
  (facts) => ({ ...facts, freeBytes: 1 << 20 }),
  (facts) => ({ ...facts, failures: { local: "error", fetch: "error" } }),
  (facts) => facts.log.kind === "damaged" && accepting(facts, 40),
  (facts) =>
    facts.log.kind === "intact" && "opens" in facts.backend && facts.backend.opens && { ...facts, isRunning: true },
  (facts) => !facts.isRunning && { ...facts, forcedBy: "flag" },
  (facts) => facts.forcedBy === "flag" && { ...facts, forcedBy: "recovery" },
];

function* listFacts(): Generator<Facts> {
  for (const cluster of listClusters()) {
    for (const [log, backend] of logs.flatMap((log) => backends.map((backend) => [log, backend] as const))) {
      const bases = [undefined, 0, 10, 30].map((fromIndex) => factsOf(log, backend, cluster, fromIndex));
      for (const vary of variations) bases.push(...bases.flatMap((facts) => vary(facts) || []));
      yield* bases;
    }
  }
}

const isAlone = ({ others, forcedBy }: Facts): boolean => forcedBy !== undefined || others.length === 0;
const otherVoters = (facts: Facts) =>
  facts.forcedBy ? [] : facts.cluster!.peers.filter(({ member }) => !member.isLearner).map(({ position }) => position);
const isQuorumOf = (facts: Facts, count: number): boolean => 2 * count > otherVoters(facts).length + 1;

function keepsEntries(facts: Facts, { log }: Plan): boolean {
  if (log.kind === "keep" || facts.position!.hasAllEntries) return true;
  if (log.incomplete?.acceptedIndex !== undefined)
    return facts.position!.acceptedIndexes.includes(log.incomplete.acceptedIndex);
  if (!facts.forcedBy && log.indexMin === facts.cluster!.quorum?.leader?.index) return true;
  const voters = otherVoters(facts);
  if (log.incomplete !== undefined) return voters.length === 1 && (voters[0] as DataPosition).hasAllEntries;
  // No quorum with this member may have held an entry that it now lacks.
  const mayHaveMore = voters.filter((one) => typeof one === "string" || !one.hasAllEntries || one.last.index > 40);
  return !isQuorumOf(facts, mayHaveMore.length + 1);
}

function hasReplacement(
  { backend, replayable, cluster, freeBytes, failures }: Facts,
  { backend: step, log }: Plan,
): boolean {
  const indexMin = log.kind === "rewrite" ? log.indexMin : 0;
  if (step.bytes > freeBytes || failures.local !== undefined) return false;
  if (step.kind === "keep") return backend.kind === "intact" && backend.index >= indexMin;
  if (step.kind !== "fetch") return indexMin === 0 && replayable!.fromIndex <= (step.kind === "catch-up" ? 20 : 0);
  const offers = cluster!.peers.filter(({ member }) => step.from.some(({ id }) => id === member.id));
  return (
    step.indexMin >= indexMin &&
    offers.length > 0 &&
    offers.every(({ position }) => position === "unsupported" || (position as DataPosition).store)
  );
}

const rules: Record<string, (facts: Facts, decision: Decision) => boolean> = {
  "intact data starts": ({ log, backend }, { kind }) =>
    log.kind !== "intact" || backend.kind !== "intact" || kind === "start",
  "a newer format and a misplaced WAL are refused": ({ log, backend }, { kind }) =>
    (log.kind !== "misplaced" && backend.kind !== "newer") || kind === "refuse",
  "only a backend that opens is used": ({ backend }, { kind }) =>
    kind === "start" ? backend.kind === "intact" : kind !== "run" || ("opens" in backend && backend.opens),
  "a plan has a source and the space for it": (facts, plan) => plan.kind !== "repair" || hasReplacement(facts, plan),
  "no acknowledged entry is given up without consent": (facts, plan) =>
    plan.kind !== "repair" || keepsEntries(facts, plan),
  "no vote is given twice": (facts, plan) => {
    if (plan.kind !== "repair" || plan.log.kind === "keep") return true;
    const { term } = plan.log;
    if (term === undefined) return facts.log.kind === "damaged" && facts.log.loss === "none";
    return otherVoters(facts).every((one) => typeof one !== "string" && one.term <= term);
  },
  "a damaged WAL is cut off only if that is harmless or the operator's choice": (facts, decision) => {
    const { log, isAutomatic, forcedBy } = facts;
    const cuts = decision.kind === "repair" ? decision.log.kind === "keep" : ["start", "run"].includes(decision.kind);
    if (log.kind !== "damaged" || !cuts) return true;
    return log.opens && (!isAutomatic || forcedBy === "flag" || (isAlone(facts) && log.loss !== "entries"));
  },
  "diverged data is replaced only by a majority's": ({ backend, cluster }, plan) =>
    backend.kind !== "diverged" ||
    plan.kind !== "repair" ||
    (plan.backend.kind === "fetch" && plan.backend.from === cluster!.quorum?.majority),
  "a member that is alone needs nobody": (facts, one) =>
    !isAlone(facts) || (one.kind !== "wait" && (one.kind !== "repair" || one.backend.kind !== "fetch")),
  "a running member leaves only if the cluster does not need it, or is stopped anyway": (
    { isRunning, isAutomatic, cluster },
    { kind },
  ) =>
    !isRunning || kind !== "repair" || (isAutomatic && (!!cluster!.quorum?.majority.length || isBeyondRepair(cluster))),
  "a failing disk gets no data": ({ isDiskFailing, isRunning }, { kind }) =>
    !isDiskFailing || isRunning || kind !== "repair",
  "a member that starts with damage does not restart at once": (facts, { kind }) =>
    kind !== "run" ||
    facts.isRunning ||
    decide({ ...facts, isRunning: true, failures: { local: facts.failures.local } }).kind === "run",
  "a remedy removes its obstacle": (facts, decision) => {
    if (!("obstacle" in decision)) return true;
    const { remedy, reason } = decision.obstacle;
    const helps = (after: Facts): boolean => {
      const next = decide(after);
      return !("obstacle" in next) || next.obstacle.reason !== reason;
    };
    const restarted = { ...facts, isRunning: false };
    if (remedy.kind === "restart") return decide(restarted).kind === "repair";
    if (remedy.kind === "allow-repairs") return decide({ ...restarted, isDiskFailing: false }).kind === "repair";
    if (remedy.kind === "free-space") return helps({ ...facts, freeBytes: remedy.bytes });
    if (remedy.kind === "accept-loss" && facts.backend.kind === "intact")
      return helps(accepting(facts, remedy.index)) || facts.position!.hasAllEntries;
    if (remedy.kind === "replace")
      return isQuorumOf(facts, otherVoters(facts).filter((one) => one !== "silent").length);
    return true;
  },
};

test("every decision keeps the rules", (t) => {
  const seen = new Set<string>();
  const checks = Object.entries(rules);
  let count = 0;
  for (const facts of listFacts()) {
    const decision = decide(facts);
    count++;
    seen.add(decision.kind);
    if (decision.kind === "repair") seen.add(decision.backend.kind).add(decision.log.kind);
    if ("obstacle" in decision) seen.add(decision.obstacle.remedy.kind);
    for (const [rule, holds] of checks) {
      if (!holds(facts, decision))
        assert.fail(`${rule}: ${inspect({ facts, decision }, { depth: 9, breakLength: 200 })}`);
    }
  }
  t.diagnostic(`${count} combinations`);
  assert.equal(
    [...seen].sort().join(" "),
    "accept-loss allow-repairs catch-up doctor enable-repair fetch free-space keep recover refuse rejoin repair replace replay restart retry rewrite run salvage start text upgrade wait",
  );
});

const lostEnd: LogState = { kind: "damaged", cause, loss: "entries", opens: true };
const summarize = (decision: Decision): string =>
  "obstacle" in decision ? decision.obstacle.remedy.kind : decision.kind;

test("members without a leader continue where nothing can be lost, and otherwise name one command", () => {
  const outcome = (...peers: Parameters<typeof clusterOf>) =>
    summarize(decide(factsOf(lostEnd, backends[0]!, clusterOf(...peers))));
  assert.equal(outcome(["ahead"], ["level"]), "repair");
  assert.equal(outcome(["level", "lostBackend"]), "repair");
  assert.equal(outcome(["level", "lostEntries"]), "accept-loss");
  assert.equal(outcome(["level", "silent"]), "start");
  assert.equal(outcome(["changing", "lostEntries"]), "recover");
  assert.equal(outcome([]), "accept-loss");
});

test("one of two voters takes a copy if it has lost its backend and committed entries, and only then", () => {
  const step = (backend: BackendState, peer: PeerState) => {
    const plan = decide(factsOf(lostEnd, backend, clusterOf([peer]), 0));
    return plan.kind === "repair" && plan.backend.kind;
  };
  const lost: BackendState = { kind: "damaged", cause, opens: false };
  assert.deepEqual([step(lost, "ahead"), step({ kind: "intact", index: 0 }, "ahead")], ["fetch", "fetch"]);
  assert.deepEqual([step(backends[0]!, "ahead"), step(lost, "level")], ["keep", "replay"]);
});

test("an accepted loss raises the revision, unless some member could not apply that", () => {
  const cluster = clusterOf(["level", "lostEntries"], ["level"]);
  const outcome = (peers: ClusterFacts["peers"]) => {
    const facts = factsOf(lostEnd, backends[0]!, { ...cluster, peers });
    const [waits, plan] = [decide(facts), decide(accepting(facts, 40))];
    assert.ok("obstacle" in waits && waits.obstacle.remedy.kind === "accept-loss");
    assert.ok(plan.kind === "repair" && plan.log.kind === "rewrite");
    return [plan.log.incomplete?.raisesRevision, waits.obstacle.remedy.outdated];
  };
  assert.deepEqual(outcome(cluster.peers), [true, []]);
  for (const [n, { member, position }] of cluster.peers.entries()) {
    const { canRaise: _absent, ...ofRelease14 } = position as DataPosition;
    assert.deepEqual(outcome(cluster.peers.with(n, { member, position: ofRelease14 })), [false, [member]]);
  }
});

test("a member needs its ID for a repair, and queries the others only if its data is not intact", () => {
  const facts = { ...factsOf(lostEnd, backends[0]!, clusterOf(["level"])), cluster: undefined };
  assert.equal(decide(facts).kind, "survey");
  assert.equal(decide({ ...facts, log: logs[0]! }).kind, "start");
  assert.equal(decide({ ...facts, position: undefined }).kind, "refuse");
});
