import assert from "node:assert/strict";
import { test } from "node:test";
import { listMemberFlags } from "./member-flags.ts";
import { runIn } from "./testing/resolve-in-test.ts";

test("given settings that a proxy ignores are listed, under the name that was used", async () => {
  const used = ["--proxy=on", "--proxy-endpoints=http://a:2379", "--client-memory-bytes=100000000", "--log-level=warn"];
  assert.deepEqual(listMemberFlags((await runIn({ argv: used })).provenance), []);
  const { provenance } = await runIn({
    argv: [...used, "--experimental-watch-progress-notify-interval=5s"],
    env: { ETCD_PRE_VOTE: "true" },
  });
  assert.deepEqual(listMemberFlags(provenance), ["--pre-vote", "--experimental-watch-progress-notify-interval"]);
});
