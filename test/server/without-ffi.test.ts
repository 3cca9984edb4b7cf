import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../../src/client/library/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";

test("without node:ffi, a member writes checksums that it accepts with it", () =>
  Cluster.with({ members: [{ kind: "appliance", nodeArgs: ["--no-experimental-ffi"] }] }, async (cluster) => {
    const member = cluster.members[0]!;
    const value = "0123456789".repeat(2_000);
    await using client = new Client({ endpoints: member.clientUrl });
    await client.put("key", value);
    // The first restart reads the value from disk without node:ffi, and the second with it.
    for (const hasFfi of [false, true]) {
      await member.stop();
      if (hasFfi) member.install(undefined);
      member.start();
      await member.ready();
      assert.equal((await client.get("key"))?.value, value);
    }
  }));
