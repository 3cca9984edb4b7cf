// Goal: etcdctl history lists all remaining revisions of a key, also on upstream etcd, with the users from the audit
// log. Method: write, delete and compact the same on both servers.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { runCommand } from "../../support/command.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { ownCommand } from "../../support/own-command.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { startUsers, UserClient } from "./support/users.ts";

const { CompactionRequest, DeleteRangeRequest, PutRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];

async function historyOf(server: TestServer, key: string, flags: readonly string[] = []) {
  const [program, ...args] = ownCommand("etcdctl");
  const command = [...args, "--endpoints", server.endpoint, "history", key, ...flags];
  const { stdout, stderr, exit } = await runCommand(program, command);
  assert.equal(exit, 0, stderr);
  return stdout
    .split("\n")
    .slice(0, -1)
    .map((line) => line.split("\t").slice(0, 4).join(" "));
}

test("history lists the revisions that compactions have left, with their users", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const audit = join(await temporaryDirectory(t), "audit.log");
  const [appliance, upstreamServer] = await Promise.all([
    TestServer.start("appliance", ["--audit-log", audit]),
    TestServer.start("upstream"),
  ]);
  t.after(() => Promise.all([appliance.stop(), upstreamServer.stop()]));
  const everything = [{ kind: "READWRITE", key: "\0", end: "\0" }] as const;
  const users = await startUsers(appliance.endpoint, { ann: everything, bob: everything });
  t.after(() => users.client.close());
  const upstream = new EtcdClient(upstreamServer.endpoint);
  t.after(() => upstream.close());

  const write = async (as: (name: string) => UserClient) => {
    const put = (name: string, key: string) =>
      as(name).request(KV.Put, PutRequest.create({ key: Buffer.from(key), value: Buffer.from("v") }));
    const remove = (name: string, key: string) =>
      as(name).request(KV.DeleteRange, DeleteRangeRequest.create({ key: Buffer.from(key) }));
    await put("ann", "k");
    await put("ann", "old");
    await put("bob", "k");
    await put("ann", "other");
    await as("root").request(KV.Compact, CompactionRequest.create({ revision: 5n }));
    await remove("ann", "k");
    await put("bob", "k");
    await put("bob", "gone");
    await remove("ann", "gone");
  };
  await write(users.as);
  await write(() => new UserClient(upstream));

  const known = ["--user", "ann:ann", "--audit-log", audit];
  const histories = [
    ["k", ["4 PUT 1 bob", "6 DELETE 0 ann", "7 PUT 1 bob"]],
    ["old", ["3 PUT 1 ann"]],
    ["gone", ["8 PUT 1 bob", "9 DELETE 0 ann"]],
    ["never", []],
  ] as const;
  await Promise.all(
    histories.map(async ([key, wanted]) => {
      assert.deepEqual(await historyOf(appliance, key, known), wanted, key);
      const unknown = wanted.map((line) => line.replace(/ann|bob/, "-"));
      assert.deepEqual(await historyOf(upstreamServer, key), unknown, key);
    }),
  );
});
