// Goal: members push their reports over both HTTP versions, also on I/O threads, and end the streams when they stop.
import assert from "node:assert/strict";
import { once } from "node:events";
import { get } from "node:http";
import { connect } from "node:http2";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { test } from "node:test";
import { type ClusterReport, decodeClusterReport } from "../../../src/wire/http/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";

const path = "/cluster?follow&heartbeat";

function collect(input: Readable) {
  const seen = { report: undefined as ClusterReport | undefined, heartbeats: 0, ended: once(input, "end") };
  createInterface({ input }).on("line", (line) => {
    if (line === "") seen.heartbeats++;
    else seen.report = decodeClusterReport(line);
  });
  return seen;
}

for (const threads of [0, 1]) {
  test(`a member with ${threads} I/O threads pushes the loss and the return of its quorum`, async () => {
    const spec = { kind: "appliance", args: [`--io-threads=${threads}`] } as const;
    await Cluster.with({ members: [spec, spec] }, async (cluster) => {
      const [member, other] = [cluster.members[0]!, cluster.members[1]!];
      const session = connect(member.clientUrl).on("error", () => {});
      cluster.beforeEnd(() => session.destroy());
      const [http1] = await once(get(member.clientUrl + path), "response");
      const streams = [http1, session.request({ ":path": path })].map(collect);
      const reports = (isStalled: true | undefined) =>
        eventually(`isStalled is ${isStalled}`, async () =>
          streams.every(
            ({ report, heartbeats }) => heartbeats > 0 && report?.canPush && report.isStalled === isStalled,
          ),
        );
      await reports(undefined);
      assert.deepEqual(decodeClusterReport((await member.get("/cluster?linearizable"))!.body).alarms, []);
      await other.kill();
      await reports(true);
      await other.start();
      await reports(undefined);
      await Promise.all([member.stop(), ...streams.map(({ ended }) => ended)]);
    });
  });
}
