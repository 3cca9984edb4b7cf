import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeServer, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { runEtcdctl } from "./commands.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

test("members are listed with the consistency given by --consistency", async (t) => {
  const asked: boolean[] = [];
  const method = unaryHandler(MemberList, ({ linearizable }) => {
    asked.push(linearizable);
    return etcdserverpb.MemberListResponse.create({});
  });
  const { endpoint } = await FakeServer.start(t, [method]);
  for (const flags of [[], ["--consistency=l"], ["--consistency=s"]]) {
    const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: endpoint } });
    assert.equal(await runEtcdctl(["member", "list", ...flags], io), 0, io.stderrText);
  }
  assert.deepEqual(asked, [true, true, false]);
  const io = fakeIo({ env: { ETCDCTL_ENDPOINTS: endpoint } });
  assert.equal(await runEtcdctl(["member", "list", "--consistency=x"], io), 4);
  assert.equal(io.stderrText, 'Error: unknown consistency flag "x"\n');
});
