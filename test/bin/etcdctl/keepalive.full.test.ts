// --keepalive-time and --keepalive-timeout of both etcdctl: a silent server, as behind a firewall that has dropped the
// connection, is replaced with another connection. Go's gRPC never pings more often than every 10 s.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { CuttingProxy } from "../../../src/client/core/testing/cutting-proxy.ts";
import { freeAddress } from "../../support/addresses.ts";
import { Conversation } from "../../support/command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { slowLink } from "../../support/slow-link.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { etcdctlOf, etcdctlProgramOf } from "./session.ts";

const env = { ETCDCTL_API: "3" };

test("a watch leaves a silent connection after the keepalive time and timeout", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const server = await TestServer.start("upstream");
  t.after(() => server.stop());
  const put = async (value: string): Promise<void> => {
    const words = ["--endpoints", server.endpoint, "put", "k", value];
    const { exit, stderr } = await etcdctlOf.appliance(words, { env });
    assert.equal(exit, 0, stderr);
  };
  const start = async (tool: ServerKind, flags: readonly string[]) => {
    const proxy = await CuttingProxy.start(t, server.endpoint);
    const [program, ...own] = etcdctlProgramOf[tool];
    const words = [...own, "--endpoints", proxy.endpoint, ...flags, "watch", "k", "--rev=1"];
    const watch = new Conversation(program, words, { env });
    t.after(() => watch.kill("SIGKILL"));
    await watch.until(/first\n$/);
    return { proxy, watch };
  };
  await put("first");
  const brief = ["--keepalive-time=1s", "--keepalive-timeout=1s"];
  const patient = ["--keepalive-time=1h", "--keepalive-timeout=1s"];
  const [appliance, upstream, waiting] = await Promise.all([
    start("appliance", brief),
    start("upstream", brief),
    start("appliance", patient),
  ]);
  for (const { proxy } of [appliance, upstream, waiting]) proxy.stall();
  await put("second");
  await Promise.all([appliance, upstream].map(({ watch }) => watch.until(/second\n$/)));
  assert.equal(appliance.watch.stdout, upstream.watch.stdout);
  assert.deepEqual(
    [appliance, upstream, waiting].map(({ proxy }) => proxy.accepted),
    [2, 2, 1],
  );
  assert.equal(waiting.watch.stdout, "PUT\nk\nfirst\n");
});

// Both wait five seconds for the first response.
test("for a lease that they cannot renew, both etcdctl only report that it is gone", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined) return;
  const words = ["lease", "keep-alive", "1", `--endpoints=${await freeAddress()}`];
  const [upstream, appliance] = await Promise.all([
    etcdctlOf.upstream(words, { env }),
    etcdctlOf.appliance(words, { env }),
  ]);
  const stdout = "lease 0000000000000001 expired or revoked.\n";
  assert.deepEqual(upstream, { stdout, stderr: "", exit: 0 });
  assert.deepEqual(appliance, upstream);
});

test("a snapshot over a slow link continues while the ACK of a ping waits behind it", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  for (const key of ["a", "b", "c", "d"]) {
    await etcdctlOf.appliance(["--endpoints", server.endpoint, "put", key], { stdin: key.repeat(1_000_000) });
  }
  const link = await slowLink(t, server.endpoint, { megabitsPerSecond: 2, delayMs: 10 });
  const save = ["snapshot", "save", join(await temporaryDirectory(t), "db")];
  const { exit, stderr } = await etcdctlOf.appliance(["--endpoints", link, "--keepalive-timeout=1s", ...save], { env });
  assert.equal(exit, 0, stderr);
});
