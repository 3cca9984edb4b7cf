// The client library with clusters that lose members: reads continue, and so do writes as soon as there is a leader.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../../../src/client/core/index.ts";
import { LightClient, type UnaryCaller } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { PutRequest, RangeRequest } = etcdserverpb;
const key = Buffer.from("k");
/** With a keepalive of 10 s, a client notices that its server hangs. */
const soon = { timeoutMs: 30_000 };

async function read(caller: UnaryCaller): Promise<string> {
  const { kvs } = await caller.unary(Range, RangeRequest.create({ key }), soon);
  return kvs[0]!.value.toString();
}

/** A write may fail while a member is lost, and is not repeated automatically; the next one succeeds. */
async function write(caller: UnaryCaller, value: string): Promise<void> {
  const request = PutRequest.create({ key, value: Buffer.from(value) });
  await eventually("a write succeeds", () =>
    caller.unary(Put, request, { timeoutMs: 3_000 }).then(
      () => true,
      () => false,
    ),
  );
}

const members = [{ kind: "appliance" }, { kind: "appliance" }, { kind: "appliance" }] as const;

test("reads and writes continue when a member dies or hangs, with either client", async () => {
  await Cluster.with({ members }, async (cluster) => {
    for (const lose of ["kill", "suspend"] as const) {
      // The lost member is the one that the clients use first, and the leader.
      const lost = await cluster.leader();
      const others = cluster.members.filter((member) => member !== lost);
      const endpoints = [lost, ...others].map(({ endpoint }) => endpoint);
      const callers = [new Client({ endpoints, keepaliveTimeoutMs: 1_000 }), new LightClient({ endpoints })];
      for (const caller of callers) await write(caller, `before ${lose}`);

      await lost[lose]();
      const newcomer = new LightClient({ endpoints });
      assert.equal(await read(newcomer), `before ${lose}`);
      await write(newcomer, `after ${lose}`);
      newcomer.close();
      const [client, light] = callers as [Client, LightClient];
      assert.equal(await read(client), `after ${lose}`);
      // The light client sends no pings: requests to a member that hangs end at the deadline.
      if (lose === "kill") assert.equal(await read(light), `after ${lose}`);
      for (const caller of callers) caller.close();

      if (lose === "kill") lost.start();
      else lost.resume();
      await cluster.ready();
    }
  });
});
