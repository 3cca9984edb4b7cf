// Goal: beside upstream members, a damaged end of the WAL costs no acknowledged write, and a torn one needs nobody.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { get, put } from "../../support/cluster/requests.ts";
import { listFiles, overwrite } from "../../support/data-faults.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { appliance, awaitCondition, lastSegment, withData } from "./repairs.ts";

/** Follows the frames, because the last record may end in zeros. */
function findEnd(segment: Buffer): number {
  let at = 0;
  while (segment.readUInt32LE(at) > 0) at += 8 + Math.ceil(segment.readUInt32LE(at) / 8) * 8;
  return at;
}

test("beside upstream, a member cuts off a torn end of its WAL, but not a damaged one", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  await withData([appliance, appliance, { kind: "upstream" }], async (cluster, [m1, m2, m3]) => {
    await m1.stop();
    // The frame of an entry of 4 KiB, up to its first byte of data. The later sectors were never written.
    const torn = Buffer.from("0010000000000000" + "080210011af91f" + "5a", "hex");
    overwrite(lastSegment(m1), findEnd(readFileSync(lastSegment(m1))), torn);
    m1.start();
    await cluster.ready();
    assert.equal(listFiles(m1.dataDir, ".broken").length, 1);

    const value = "acknowledged".repeat(200);
    await cluster.moveLeader(m2);
    await m3.stop();
    await put(m2, ["on two members", value]);
    await Promise.all([m1.kill(), m2.kill()]);
    const offset = readFileSync(lastSegment(m1)).indexOf("acknowledged");
    overwrite(lastSegment(m1), offset, Buffer.alloc(4096, "Z"));
    m3.start();
    m1.start();
    await awaitCondition(m1, ({ detail, remedy }) => /not all members support/.test(detail) && /start m2/.test(remedy));
    m2.start();
    await awaitCondition(m1, ({ remedy }) => remedy.startsWith("replace the member"));
    assert.equal(await eventually("the others serve", () => get(m3, "on two members")), value);
  });
});
