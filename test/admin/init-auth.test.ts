// `etcdctl init --auth` with a real member. No unit reads these settings files, so the test starts the member.
// @weight core
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { Conversation } from "../support/command.ts";
import { Host, hangTimeout } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const timeoutMs = hangTimeout.withinMs;

async function setUp(t: TestContext) {
  let host: Host | undefined;
  t.after(() => host?.stop());
  const ports = { client: await reservePort(), peer: await reservePort() };
  host = new Host({ name: "m1", address: "127.0.0.1", ports, directory: await temporaryDirectory(t) });
  const place = ["--data-dir", host.at("data"), ...host.portFlags, "ETCD_BCRYPT_COST=4"];
  return { host, init: ["init", "--auth", "--name", "m1", "--cluster", "m1=127.0.0.1", ...place] };
}

test("with TLS, root needs no password, and the command completes after a kill at each of its changes", async (t) => {
  const { host, init } = await setUp(t);
  const changes = host.at("changes");
  writeFileSync(changes, "");
  const program = [join(import.meta.dirname, "cluster/killed-etcdctl.ts"), changes, ...init, "--tls"];
  let kills = 0;
  for (; ; kills++) {
    const command = new Conversation(process.execPath, program, { env: host.env });
    command.until(/add the user root/, timeoutMs).then(
      () => host.start(),
      () => undefined,
    );
    const { exit, stdout, stderr } = await command.end(timeoutMs);
    if (exit === "SIGKILL") continue;
    assert.equal(exit, 0, stdout + stderr);
    break;
  }
  assert.ok(kills >= 6, `${kills} kills`);
  assert.match(await host.ctl("auth", "status"), /Status: true/);
  assert.equal(await host.ctl("user", "list"), "root\n");
  assert.match(await host.ctl(...init, "--tls"), /^Nothing to do/);
});

test("without TLS, root gets the password from standard input, and a repetition asks for none", async (t) => {
  const { host, init } = await setUp(t);
  const [program, ...own] = ownCommand("etcdctl");
  const running = new Conversation(program, [...own, ...init], { env: host.env });
  running.endInput("secret\n");
  await running.until(/start it: etcd/, timeoutMs);
  host.start();
  const { exit, stdout, stderr } = await running.end(timeoutMs);
  assert.equal(exit, 0, stdout + stderr);
  assert.match(stdout, /^Note: backups need ETCDCTL_USER/m);
  assert.match((await host.tryCtl(["put", "a", "1", ...host.plainFlags])).stderr, /user name is empty/);
  assert.equal(await host.ctl("put", "a", "1", "--user", "root:secret", ...host.plainFlags), "OK\n");
  assert.match(await host.ctl(...init), /^Nothing to do/);
});
