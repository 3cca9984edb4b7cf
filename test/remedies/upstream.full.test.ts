// Goal: doctor's remedies for the space of upstream members, whose files shrink only by a defragmentation, work as
// printed.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { revisionOf, statusOf } from "../support/cluster/observe.ts";
import { compact, put } from "../support/cluster/requests.ts";
import { Host } from "../support/hosts/host.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { requireUpstream } from "../support/upstream.ts";
import { Terminal } from "./terminal.ts";

const { Put } = services["etcdserverpb.KV"];

const quotaMebibytes = 256;
const value = Buffer.alloc(2 ** 20);

test("remedies for the space of an upstream member, typed on another member's machine", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [{ kind: "appliance" }, { kind: "upstream" }] as const;
  await Cluster.with({ members, args: [`--quota-backend-bytes=${quotaMebibytes * 2 ** 20}`] }, async (cluster) => {
    const [own, upstream] = [cluster.members[0]!, cluster.members[1]!];
    const place = { address: "", ports: { client: 0, peer: 0 }, directory: await temporaryDirectory(t) };
    const terminal = new Terminal(t, new Host({ name: own.name, ...place }), own.clientUrl);
    const all = { flags: ["--cluster"] };
    const write = async (mebibytes: number) => {
      for (let n = 0; n < mebibytes; n++) await put(upstream, ["key", value]);
    };

    await t.test("database-fragmented", async () => {
      await write(110);
      await compact(upstream, await revisionOf(upstream));
      // bbolt counts pages as free only after further commits.
      await eventually("the space is free", async () => {
        await put(upstream, ["key", "small"]);
        return Number((await statusOf(upstream)).dbSizeInUse) < 4 * value.length;
      });
      const found = await terminal.awaitFinding("database-fragmented", all);
      await found.run("etcdctl defrag");
      await found.awaitGone();
    });

    await t.test("database-near-quota", async () => {
      while (Number((await statusOf(upstream)).dbSize) < 0.82 * quotaMebibytes * 2 ** 20) await write(1);
      const found = await terminal.awaitFinding("database-near-quota", all);
      const [, revision] = /"Revision" : (\d+)/.exec(await found.run("etcdctl endpoint status"))!;
      await found.run("etcdctl compaction", { fill: { "<revision>": revision! } });
      await found.run("etcdctl defrag");
      await found.awaitGone();
    });

    await t.test("alarm-nospace", async () => {
      const request = etcdserverpb.PutRequest.create({ key: Buffer.from("key"), value });
      await assert.rejects(async () => {
        for (let n = 0; n < 2 * quotaMebibytes; n++) await upstream.client.request(Put, request);
      }, /database space exceeded/);
      const found = await terminal.awaitFinding("alarm-nospace", all);
      for (const begin of ["etcdctl compaction", "etcdctl defrag", "etcdctl alarm"]) await found.run(begin);
      await put(upstream, ["key", "fits"]);
      await found.awaitGone();
    });
  });
});
