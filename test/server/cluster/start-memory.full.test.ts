import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { compact, put } from "../../support/cluster/requests.ts";

// The second collection waits until the buffers of the first one are freed.
const reporter = 'process.on("message", () => { gc(); gc(); process.send(process.memoryUsage().arrayBuffers); })';
const nodeArgs = ["--expose-gc", `--import=data:text/javascript,${encodeURIComponent(reporter)}`];

test("the entries that a start has read are freed when raft drops them", () =>
  Cluster.with({ members: [{ kind: "appliance", nodeArgs }] }, async (cluster) => {
    const member = cluster.members[0]!;
    // This is too little for a snapshot, so the start reads all of it.
    for (let n = 0; n < 30; n++) await put(member, ["key", Buffer.alloc(1_000_000)]);
    await compact(member, await put(member, ["key", ""]));
    await member.stop();
    member.start();
    await member.ready();
    await put(member, ["key", ""]);
    const bytes = Number(await member.request("buffers"));
    assert.ok(bytes < 25_000_000, `${bytes} bytes are in buffers`);
  }));
