// Upstream's etcdctl adds a second member with the same name, which then cannot start: a cluster of two voters has lost
// one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { TestServer } from "../../support/server.ts";

test("a member cannot be added under the name of another one", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const etcdctl = async (...args: readonly string[]) => {
    const io = fakeIo();
    const exit = await runEtcdctl([...args, "--endpoints", server.endpoint], io);
    return { exit, stdout: io.stdoutText, stderr: io.stderrText };
  };
  const add = (name: string) => etcdctl("member", "add", name, "--learner", "--peer-urls=http://127.0.0.1:1");
  const refused = await add("default");
  assert.equal(refused.exit, 1);
  assert.match(refused.stderr, /is already named default; remove it first/);
  for (const url of ["http://localhost:2380", "HTTP://LOCALHOST:2380"]) {
    const again = await etcdctl("member", "add", "default", "--peer-urls", url);
    assert.deepEqual(again, { exit: 1, stdout: "", stderr: "Error: etcdserver: Peer URLs already exists\n" });
  }
  assert.equal((await etcdctl("member", "list")).stdout.trim().split("\n").length, 1);
  const added = await add("other");
  assert.equal(added.exit, 0, added.stderr);
  assert.match(added.stdout, / added as learner to cluster /);
});
