import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveSettings } from "../../platform/config/index.ts";
import { planClosedApis } from "./served-apis.ts";

async function plan(argv: string[], status: number): Promise<string[]> {
  const resolution = await resolveSettings({ argv, env: {}, readFile: async () => Buffer.alloc(0) });
  assert.ok(resolution.kind === "run");
  return planClosedApis(resolution, async () => status);
}

test("an API that the running member serves stays open, even if it needs a login", async () => {
  for (const status of [200, 401, 405]) assert.deepEqual(await plan(["--enable-v2", "--enable-pprof"], status), []);
});

test("another one is turned off if it is a default, and refused if it is set", async () => {
  assert.deepEqual(await plan([], 404), ["Environment=ETCD_ENABLE_GRPC_GATEWAY=false"]);
  assert.deepEqual(await plan(["--enable-grpc-gateway=false"], 404), []);
  await assert.rejects(plan(["--enable-v2"], 404), /--enable-v2 .* would open the v2 API/);
});
