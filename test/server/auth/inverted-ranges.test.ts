// Upstream permits a range that ends before it begins depending on the shape of its tree of permissions.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb as pb, services } from "../../../src/wire/protobuf/index.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { buffers, logIn, startUsers } from "./support/users.ts";

const { Range, Txn } = services["etcdserverpb.KV"];

test("upstream members apply an appliance's transaction with an inverted range as it does", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = (["appliance", "upstream"] as const).map((kind) => ({ kind, args: ["--bcrypt-cost=4"] }));
  await Cluster.with({ members }, async (cluster) => {
    const grants = ["b", "d", "f"].map((key) => ({ kind: "READWRITE" as const, key }));
    const { client, as } = await startUsers(new URL(cluster.members[0]!.clientUrl).host, { ann: grants });
    t.after(() => client.close());
    const readers = await Promise.all(cluster.members.map((member) => logIn(member.client, "root")));
    const written = buffers({ key: "b" });
    const write = pb.RequestOp.create({ requestPut: pb.PutRequest.create(written) });
    let version = 0;
    for (const key of ["b", "d", "f", "g"]) {
      const range = buffers({ key, end: "a" });
      const compare = [pb.Compare.create(range)];
      const operations = [
        { requestRange: pb.RangeRequest.create(range) },
        { requestDeleteRange: pb.DeleteRangeRequest.create(range) },
        { requestTxn: pb.TxnRequest.create({ compare }) },
      ];
      const variants = [{ compare }, ...operations.map((one) => ({ success: [write, pb.RequestOp.create(one)] }))];
      for (const variant of variants) {
        const verdict = await as("ann").try(Txn, pb.TxnRequest.create({ success: [write], ...variant }));
        assert.match(verdict, key === "g" ? /permission denied/ : /^allowed$/);
        if (verdict === "allowed") version++;
        for (const reader of readers) {
          const { kvs } = await reader.request(Range, pb.RangeRequest.create(written));
          assert.equal(Number(kvs[0]?.version), version, `from ${key}`);
        }
      }
    }
  });
});
