// A healthy member logs nothing at warning or above, neither while it starts, nor under load, nor while it stops. So
// `journalctl -p warning` shows only what needs attention.

import assert from "node:assert/strict";
import { test } from "node:test";
import { reservePort } from "../../../src/platform/base/testing/reserve-port.ts";
import { plainListenersMessage } from "../../../src/platform/config/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load } from "../../support/cluster/load.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";

interface Line {
  readonly level: string;
  readonly msg: string;
  /** The other member. */
  readonly about: string;
}

/**
 * The speed of this machine, which runs other tests too, is not tested. A member warns of a stall of half an election
 * timeout.
 */
const relaxedTimeouts = [
  "--warning-apply-duration=1m",
  "--warning-unary-request-duration=1m",
  "--election-timeout=10000",
];

/** The member's log lines that need attention. */
function findWarnings(member: ClusterMember): Line[] {
  return member.log
    .split("\n")
    .filter((line) => line.startsWith("{"))
    .map((line) => JSON.parse(line) as Record<string, string>)
    .map((line): Line => {
      const about = line["remote-peer-id"] ?? line["peer-id"] ?? "";
      return { level: line.level!, msg: line.msg!, about };
    })
    .filter(({ level }) => !["debug", "info"].includes(level));
}

async function work(cluster: Cluster): Promise<void> {
  const load = await Load.start(cluster);
  await load.goesOn();
  await load.finish();
}

test("a single member starts, works, stops and starts again without a warning", async () => {
  await Cluster.with({ members: [{ kind: "appliance" }], args: relaxedTimeouts }, async (cluster) => {
    const member = cluster.members[0]!;
    await work(cluster);
    await member.stop();
    member.start();
    await member.ready();
    await member.stop();
    assert.deepEqual(findWarnings(member), []);
  });
});

test("a member that serves plain HTTP to the network logs that once", async () => {
  const client = `0.0.0.0:${await reservePort()}`;
  const place = { client, peer: await freeAddress(), launcher: [] };
  await Cluster.with({ members: [{ kind: "appliance", place }], args: relaxedTimeouts }, async (cluster) => {
    const output = findWarnings(cluster.members[0]!).map(({ level, msg }) => `${level} ${msg}`);
    assert.deepEqual(output, [`warn ${plainListenersMessage}`]);
  });
});

test("three members start together and work without a warning, and each stops without one", async () => {
  const members = [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] as const;
  await Cluster.with({ members, args: relaxedTimeouts }, async (cluster) => {
    await work(cluster);
    for (const member of cluster.members) assert.deepEqual(findWarnings(member), [], member.name);
    const gone = new Set<string>();
    for (const member of [...cluster.members]) {
      await member.stop();
      // Only the loss of another member is worth a warning, and all that was logged.
      const output = findWarnings(member).filter(({ about }) => !gone.has(about));
      assert.deepEqual(output, [], member.name);
      gone.add(member.id.toString(16));
    }
  });
});
