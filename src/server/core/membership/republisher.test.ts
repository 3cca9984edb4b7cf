import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { decodeV2Request, type PublishedChange } from "../../../store/membership/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ChangeForm, Cluster } from "./cluster.ts";
import type { ChangeProposer } from "./propose-change.ts";
import { Republisher } from "./republisher.ts";

const silent = () => undefined;
const logger = { debug: silent, info: silent, warn: silent, error: silent };
const published = (id: bigint): PublishedChange => ({
  kind: "attributes",
  id,
  attributes: { name: `m${id}`, clientUrls: [] },
});
const versionSet = (version: string): PublishedChange => ({ kind: "version", version });

/** Member `ownId` of 1, 2 and 3, in a cluster with this version. */
function start(version: string | undefined, ownId = 1n) {
  const clock = new ManualClock();
  let state: Parameters<Cluster["onStated"]>[0] = silent;
  const cluster = {
    version,
    members: () => [1n, 2n, 3n].map((id) => ({ id })),
    onStated(listener: typeof state) {
      state = listener;
    },
  };
  const proposed: string[] = [];
  const proposer = {
    request: async (asked: Partial<etcdserverpb.InternalRaftRequest>) => {
      const { clusterMemberAttrSet, clusterVersionSet } = asked;
      const change =
        clusterMemberAttrSet === undefined
          ? versionSet(clusterVersionSet!.ver)
          : published(clusterMemberAttrSet.memberId);
      proposed.push(clusterMemberAttrSet?.memberAttributes?.name ?? clusterVersionSet!.ver);
      state(change, "new");
    },
    v2Request: async (request: etcdserverpb.Request) => {
      proposed.push(request.path);
      state(decodeV2Request(request) as PublishedChange, "old");
    },
  } as unknown as ChangeProposer;
  const barrier = { wait: (): Promise<void> | undefined => undefined };
  const deps = { ownId, cluster: cluster as unknown as Cluster, proposer, barrier, clock, logger };
  const restating = new Republisher(deps);
  const say = (change: PublishedChange, form: ChangeForm): void => {
    if (change.kind === "version") cluster.version = change.version;
    state(change, form);
  };
  return { clock, barrier, proposed, restating, say };
}

test("changes that 3.7 ignores are published again once all can read the new form, and only once", async () => {
  const { clock, proposed, say } = start(undefined);
  say(published(2n), "old");
  say(versionSet("3.4.0"), "old");
  await clock.advance(10_000);
  assert.deepEqual(proposed, []);
  say(published(3n), "new");
  say(versionSet("3.5.0"), "old");
  await clock.advance(10_000);
  assert.deepEqual(proposed, ["m2", "3.5.0"]);
  assert.equal(clock.pendingTimers, 0);
});

test("one member publishes them, and another one if that fails", async () => {
  const { clock, proposed, say } = start("3.5.0", 3n);
  say(published(2n), "old");
  await clock.advance(900);
  say(published(2n), "new");
  await clock.advance(10_000);
  assert.deepEqual(proposed, []);
  say(published(1n), "old");
  await clock.advance(1_000);
  assert.deepEqual(proposed, ["m1"]);
});

test("a stopped member publishes nothing more", async () => {
  const { clock, proposed, restating, say } = start("3.5.0", 2n);
  say(published(1n), "old");
  restating.stop();
  await clock.advance(10_000);
  assert.deepEqual([proposed, clock.pendingTimers], [[], 0]);
});

test("changes visible only to appliances are republished once the version is decided", async () => {
  const { clock, proposed, say } = start(undefined);
  say(versionSet("3.0.0"), "hidden");
  say(published(2n), "hidden");
  await clock.advance(10_000);
  assert.deepEqual(proposed, []);
  say(versionSet("3.4.0"), "old");
  await clock.advance(10_000);
  assert.deepEqual(proposed, ["/0/members/2/attributes"]);
});

test("a member that replays old entries does not publish in the form of an old version", async () => {
  const { clock, barrier, proposed, say } = start(undefined);
  const caughtUp = Promise.withResolvers<void>();
  barrier.wait = () => caughtUp.promise;
  say(published(2n), "hidden");
  say(versionSet("3.4.0"), "old");
  await clock.advance(10_000);
  say(versionSet("3.7.0"), "new");
  caughtUp.resolve();
  await clock.advance(10_000);
  assert.deepEqual(proposed, ["m2"]);
});

test("a change that is replaced during the previous proposal is not published again", async () => {
  const { clock, proposed, say } = start("3.4.0");
  say(published(2n), "old");
  say(published(3n), "old");
  const push = proposed.push.bind(proposed);
  proposed.push = (name) => {
    say(published(3n), "new");
    return push(name);
  };
  say(versionSet("3.5.0"), "new");
  await clock.advance(10_000);
  assert.deepEqual([...proposed], ["m2"]);
});
