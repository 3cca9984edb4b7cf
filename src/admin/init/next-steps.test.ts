import assert from "node:assert/strict";
import { test } from "node:test";
import { nextSteps } from "./next-steps.ts";
import type { ClusterPlan } from "./plan.ts";

test("machines that only get files are told to enable their backups", () => {
  const plan: ClusterPlan = {
    kind: "cluster",
    name: "m1",
    hosts: [1, 2].map((n) => ({ name: `m${n}`, address: `10.0.0.${n}` })),
    token: "t",
    dataDir: "/data",
    ports: { client: 2379, peer: 2380 },
    certificates: undefined,
  };
  const written = { plan, file: "/etc/etcd/etcd.conf", memberId: undefined, endpoints: "", secured: undefined };
  const isTold = (otherFiles: ReadonlyMap<string, string>, isRecommended: boolean): boolean =>
    nextSteps({ ...written, otherFiles, isRecommended }).some((line) => line.includes("--now etcd-backup.timer"));
  const files = new Map([["m2", "m2.conf"]]);
  assert.deepEqual([isTold(files, true), isTold(files, false), isTold(new Map(), true)], [true, false, false]);
});
