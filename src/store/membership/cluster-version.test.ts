import assert from "node:assert/strict";
import { test } from "node:test";
import { isDowngraded, nextClusterVersion, toStorageVersion } from "./cluster-version.ts";
import { isLearnerReady } from "./learner-readiness.ts";
import { checkOwnVersion } from "./own-version.ts";

const none = { enabled: false, targetVersion: "" };
const to34 = { enabled: true, targetVersion: "3.4.0" };

function next(
  clusterVersion: string | undefined,
  servers: readonly (string | undefined)[],
  downgrade = none,
): string | undefined {
  return nextClusterVersion({ clusterVersion, downgrade, servers });
}

test("the first version is the lowest that members run, or 3.0 while one of them does not respond", () => {
  assert.equal(next(undefined, ["3.5.17"]), "3.5.0");
  assert.equal(next(undefined, ["3.5.17", "3.4.23", "3.6.1"]), "3.4.0");
  assert.equal(next(undefined, ["3.5.17", undefined]), "3.0.0");
  assert.equal(next(undefined, ["3.5.17", "garbage"]), "3.0.0");
});

test("the version rises with the lowest member and never falls by itself", () => {
  assert.equal(next("3.0.0", ["3.5.17", "3.4.23"]), "3.4.0");
  assert.equal(next("3.4.0", ["3.5.17", "3.4.23"]), undefined);
  assert.equal(next("3.4.0", ["3.5.17", "3.5.1"]), "3.5.0");
  assert.equal(next("3.4.0", ["3.5.17", undefined]), undefined);
  assert.equal(next("3.5.0", ["3.5.17", "3.4.23"]), undefined);
  assert.equal(next("3.4.0", ["4.0.0"]), undefined);
});

test("while a downgrade is in progress the version goes down to its target and stays there", () => {
  assert.equal(next("3.5.0", ["3.5.17", "3.5.17"], to34), "3.4.0");
  assert.equal(next("3.5.0", ["3.5.17", undefined], to34), "3.4.0");
  assert.equal(next("3.4.0", ["3.5.17", "3.5.17"], to34), undefined);
});

test("a downgrade is complete when all members run its target version or are appliances", () => {
  const upstream = (...servers: readonly string[]) => servers.map((server) => ({ server, isFlexible: false }));
  const appliance = { server: "3.7.4", isFlexible: true };
  assert.ok(isDowngraded(to34, upstream("3.4.23", "3.4.9")));
  assert.ok(isDowngraded(to34, [...upstream("3.4.23"), appliance]));
  assert.ok(!isDowngraded(to34, [appliance, appliance]));
  assert.ok(!isDowngraded(to34, upstream("3.4.23", "3.5.17")));
  assert.ok(!isDowngraded(to34, [...upstream("3.4.23"), undefined]));
  assert.ok(!isDowngraded(none, upstream("3.4.23")));
});

test("the storage version is the cluster's version, but at least 3.5", () => {
  assert.equal(toStorageVersion(undefined), undefined);
  assert.equal(toStorageVersion("3.0.0"), "3.5.0");
  assert.equal(toStorageVersion("3.7.0"), "3.7.0");
});

test("a member older than its cluster is rejected, unless the cluster is being downgraded to its version", () => {
  const rejection = (own: string, clusterVersion: string | undefined, downgrade = none) =>
    checkOwnVersion(own, { clusterVersion, downgrade });
  assert.equal(rejection("3.5.17", undefined), undefined);
  assert.equal(rejection("3.5.17", "3.5.0"), undefined);
  assert.equal(rejection("3.5.17", "3.4.0"), undefined);
  assert.match(rejection("3.4.23", "3.5.0") ?? "", /server version is lower than determined cluster version/);
  assert.equal(rejection("3.4.23", "3.5.0", to34), undefined);
  assert.match(rejection("3.3.0", "3.5.0", to34) ?? "", /lower/);
  assert.match(rejection("3.5.17", "x") ?? "", /cannot compare/);
});

test("a learner is ready with 90% of the leader's log", () => {
  assert.ok(isLearnerReady({ learner: 90, leader: 100 }));
  assert.ok(!isLearnerReady({ learner: 89, leader: 100 }));
  assert.ok(isLearnerReady({ learner: 0, leader: 0 }));
});
