import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdError } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { ClusterEvent, ClusterMember } from "./cluster.ts";
import type { ChangeProposer } from "./propose-change.ts";
import { Publisher } from "./publisher.ts";

const silent = () => undefined;
const logger = { debug: silent, info: silent, warn: silent, error: silent };
const identity = { memberId: 7n, clusterId: 1n };
const publication = { name: "seven", clientUrls: ["http://seven:2379"] };

/** Member 7, whose view of its cluster is set by `tell`. */
function start(version?: string, outcomes: (() => Promise<unknown>)[] = [], catchUp = async () => {}) {
  const clock = new ManualClock();
  const listeners = new Set<(event: ClusterEvent) => void>();
  const cluster = {
    version,
    member: () => own,
    onChange(listener: (event: ClusterEvent) => void) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
  let own: ClusterMember | undefined;
  const proposed: string[] = [];
  const propose = (form: string): Promise<unknown> => {
    proposed.push(form);
    return outcomes.shift()?.() ?? Promise.resolve();
  };
  const proposer = {
    v2Request: () => propose("v2"),
    request: (fields: object) => propose("v2BesideRange" in fields ? "hidden" : "v3"),
  } as unknown as ChangeProposer;
  const deps = { cluster, identity, proposer, catchUp, clock, logger };
  const published = new Publisher(deps, publication).publish();
  const tell = async (event: ClusterEvent, change: { version?: string; isPublished?: boolean }) => {
    cluster.version = change.version ?? cluster.version;
    if (change.isPublished) own = { id: 7n, peerUrls: [], isLearner: false, ...publication };
    for (const listener of listeners) listener(event);
    await clock.yield();
  };
  return { clock, proposed, published, tell };
}

test("a member waits for its new cluster's version, and publishes its attributes in a form that all can read", async () => {
  const { clock, proposed, published, tell } = start();
  await clock.yield();
  assert.deepEqual(proposed, []);
  await tell("version", { version: "3.7.0" });
  await published;
  assert.deepEqual(proposed, ["v3"]);
  assert.equal(clock.pendingTimers, 0);
});

test("while the version is undecided, a member publishes itself in a form that upstream members skip", async () => {
  for (const version of [undefined, "3.0.0"]) {
    const { clock, proposed, published } = start(version);
    await clock.yield();
    await clock.advance(5_000);
    await published;
    assert.deepEqual(proposed, ["hidden"]);
  }
});

test("a member that takes long to catch up publishes itself in the form of the current version", async () => {
  for (const staleVersion of [undefined, "3.4.0"]) {
    let isCaughtUp = false;
    const catchUp = async () => {
      if (!isCaughtUp) throw etcdError("Timeout");
    };
    const { clock, proposed, published, tell } = start(staleVersion, [], catchUp);
    for (let n = 0; n < 60; n++) await clock.advance(1_000);
    assert.deepEqual(proposed, []);
    isCaughtUp = true;
    await tell("replaced", { version: "3.7.0" });
    await clock.advance(500);
    await published;
    assert.deepEqual(proposed, ["v3"]);
  }
});

test("a member is published when a snapshot contains it, though its entry never arrives", async () => {
  const { published, tell } = start("3.5.0", [() => new Promise(silent)]);
  let isPublished = false;
  void published.then(() => {
    isPublished = true;
  });
  await tell("replaced", {});
  assert.equal(isPublished, false);
  await tell("replaced", { isPublished: true });
  await published;
});

test("a failed publication is retried", async () => {
  const timeout = () => Promise.reject(etcdError("Timeout"));
  const { clock, proposed, published } = start("3.4.0", [timeout]);
  await clock.yield();
  await clock.advance(500);
  await published;
  assert.deepEqual(proposed, ["v2", "v2"]);
});
