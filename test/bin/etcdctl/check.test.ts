// `check perf` of the appliance's etcdctl on a member. check.full.test.ts compares the same output with
// upstream's.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { TestServer } from "../../support/server.ts";
import { perfResult, verdict } from "./check-output.ts";
import { etcdctlOf } from "./session.ts";

/** The JSON response to a range of all keys. */
async function getAll({ endpoint }: TestServer) {
  const args = ["get", "", "--prefix", "-w", "json", `--endpoints=${endpoint}`];
  return JSON.parse((await etcdctlOf.appliance(args, {})).stdout);
}

test("check perf writes for a minute of its clock, prints its result, and deletes its keys", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const io = fakeIo();
  // Every reading advances the clock, so the minute is over after some hundred writes.
  let clockMs = 0;
  const nowMs = () => {
    clockMs += 50;
    return clockMs;
  };
  await runEtcdctl(["check", "perf", `--endpoints=${server.endpoint}`], { ...io, nowMs });
  assert.deepEqual(verdict(io.stdoutText), perfResult);
  assert.equal(io.stderrText, "", "no progress where there is no terminal");
  assert.ok(clockMs >= 60_000, `ended at ${clockMs} ms`);
  const { header, kvs } = await getAll(server);
  assert.ok(header.revision > 100, `revision ${header.revision}`);
  assert.equal(kvs, undefined);
});
