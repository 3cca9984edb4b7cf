// A cluster with users and a proxy moves to TLS. In the full tier, the command is killed after each of its changes,
// and every member is then killed and started again.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parseConf } from "../../src/admin/settings/edit-conf.ts";
import { byTier } from "../../src/platform/base/testing/test-run.ts";
import { restartCommand } from "../admin/cluster/restart-command.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { runCommand } from "../support/command.ts";
import { commandTimeoutMs, type Host, hangTimeout } from "../support/hosts/host.ts";
import { startSsh } from "../support/hosts/ssh.ts";
import { Site } from "./site.ts";
import { Writer } from "./writer.ts";

const interrupts = byTier({ gate: false, full: true });
const plainUrl = ({ clientUrl }: Host) => clientUrl.replace("https", "http");

async function restart(host: Host, { kills = false } = {}) {
  await (kills ? host.kill() : host.stop());
  const from = host.log.end;
  host.start();
  assert.ok(await host.log.shows(/ready to (serve|forward)/, { ...hangTimeout, from }), host.log.tail);
}

/** A proxy that serves the network without TLS gets a certificate only with --tls=false. */
async function checkExposedProxy(proxy: Host, useFile: readonly string[]) {
  const original = readFileSync(proxy.at("etcd.conf"), "utf8");
  writeFileSync(proxy.at("etcd.conf"), `${original}ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:${proxy.ports.peer}\n`);
  await proxy.refuses(useFile, /any host reach the cluster at http:\/\/0\.0\.0\.0.*--expose.*--tls=false/);
  assert.match(await proxy.ctl(...useFile, "--tls=false", "--dry-run"), /stays open to clients without TLS/);
  writeFileSync(proxy.at("etcd.conf"), original);
}

async function prepare(t: TestContext, size: number) {
  const site = await Site.create(t, { isPlain: true, size });
  const first = site.members[0]!;
  const sshFlags = await startSsh(t, {
    find: (name) => [...site.members, site.proxy].find((one) => one.name === name),
    restart,
    async uses(host, args) {
      if (host === site.proxy) await checkExposedProxy(host, args);
    },
  });
  const local = await restartCommand(t, () => restart(first));
  const command = ["cluster", "enable-tls", "--out", first.directory, "--restart-command", local, "--yes"];
  await eventually("the proxy is known", async () => (await first.ctl("cluster", "proxies")).includes("connected"));
  return { site, command, sshFlags };
}

test("the cluster ends as init --tls would have made it, and plain clients work until the last step", async (t) => {
  const { site, command, sshFlags } = await prepare(t, 3);
  const [m1, m2] = site.members as [Host, Host];
  await site.enableUsers("root:secret");
  const args = [...command, ...sshFlags, "--user", "root:secret"];
  const [proxied, direct] = [new Writer(site.proxy), new Writer(site.proxy, site.members.map(plainUrl))];
  for (const writer of [proxied, direct]) {
    t.after(() => writer.close());
    writer.resume();
  }
  const run = async (...flags: string[]) => {
    const changes = join(site.directory, "changes");
    writeFileSync(changes, "");
    while (interrupts) {
      const program = [join(import.meta.dirname, "../admin/cluster/killed-etcdctl.ts"), changes, ...args, ...flags];
      const { exit, stdout, stderr } = await runCommand(process.execPath, program, {
        env: m1.env,
        timeoutMs: commandTimeoutMs,
      });
      assert.ok(exit === 0 || exit === "SIGKILL", stdout + stderr);
      if (exit === 0) return t.diagnostic(`${readFileSync(changes, "utf8").split("\n").length - 1} interruptions`);
      // No member reads the files that wait for another machine.
      if (/(\.join is written|(m2|m3|p1) has a certificate for.*)\n$/.test(readFileSync(changes, "utf8"))) continue;
      // A member is ready only after it has committed an entry through a quorum.
      for (const host of site.members) await restart(host, { kills: true });
      await proxied.goesOn();
    }
    await m1.ctl(...args, ...flags);
  };
  const plan = async (...flags: string[]) => JSON.parse(await m2.ctl(...args, ...flags, "--dry-run", "-w", "json"));

  await m1.refuses([...args, "--finish"], /without --finish first/);
  await run();
  await direct.goesOn();
  const login = await fetch(`${plainUrl(m1)}/v3/auth/authenticate`, {
    method: "POST",
    headers: { connection: "close" },
    body: '{"name":"app","password":"secret"}',
  });
  assert.match(await login.text(), /"token"/);
  assert.equal((await plan()).changed, false);
  assert.match((await plan("--finish")).notes.join(), /has \d+ connections? without TLS/);
  await m2.refuses(
    ["cluster", "move", `m2=${site.proxy.address}`, "--user", "root:secret", "--yes"],
    /is moving to TLS/,
  );
  await direct.close();
  await eventually(
    "the proxy has no plain connection",
    async () => !/ has \d+ conn/.test((await plan()).notes.join()),
    hangTimeout,
  );

  await run("--finish");
  await proxied.goesOn();
  assert.equal((await plan("--finish")).changed, false);
  const list = site.members.map(({ name, address }) => `${name}=${address}`).join();
  for (const host of site.members) {
    await assert.rejects(fetch(`${plainUrl(host)}/version`).then(({ ok }) => assert.ok(ok)));
    const keys = async () => (await host.ctl("get", "app/", "--prefix", "--keys-only")).split("\n");
    for (const writer of [proxied, direct]) await writer.check(host.name, keys);
    const place = ["--name", host.name, "--data-dir", host.at("data"), ...host.portFlags];
    assert.match(await host.ctl("init", "--tls", "--cluster", list, ...place, "--dry-run"), /^Nothing to do/);
    assert.doesNotMatch([...parseConf(readFileSync(host.at("etcd.conf"))).values()].join(), /http:/);
    assert.ok("pki/authority.json" in host.readFiles());
  }
  assert.deepEqual(
    Object.keys(m1.readFiles()).filter((path) => /^ca\/.*\.(key|pem)$|\.join$/.test(path)),
    [],
  );
});

test("nothing depends on a member until the others have reached it with TLS", async (t) => {
  const { site, command } = await prepare(t, 2);
  const [m1, m2] = site.members as [Host, Host];
  const original = readFileSync(m1.at("etcd.conf"), "utf8");
  assert.match((await m1.tryCtl([...command, "--restart-command", "false"])).stderr, /failed: exit status 1; restored/);
  assert.equal(readFileSync(m1.at("etcd.conf"), "utf8"), original);

  assert.deepEqual(JSON.parse(await m1.ctl(...command, "--no-wait", "-w", "json")).awaited, ["m2"]);
  const useFile = ["init", "--from", m1.at("m2.join"), "--wait", "1s", "--yes"];
  await m2.refuses(command, /continue on the machine where the move began/);
  await site.proxy.refuses(useFile, /is not the member m2/);
  await m1.stop();
  await m2.refuses(useFile, /m1 is down/);
  await restart(m1);
  await m2.ctl(...useFile);

  // m2 presents a certificate that only the client port accepts, so TLS fails in one direction.
  const pem = m2.at("pki/m2-admin.pem");
  const conf = readFileSync(m2.at("etcd.conf"), "utf8");
  writeFileSync(m2.at("etcd.conf"), `${conf}ETCD_PEER_CLIENT_CERT_FILE=${pem}\nETCD_PEER_CLIENT_KEY_FILE=${pem}\n`);
  await restart(m2);
  assert.match(
    (await m1.tryCtl([...command, "--wait", "3s"])).stderr,
    /cannot verify the TLS listeners.*m2: GET https:/,
  );
  assert.doesNotMatch(await m1.ctl("--endpoints", plainUrl(m1), "member", "list"), /https/);
});

test("a single voter with a learner moves to TLS", { skip: !interrupts && "full tier only" }, async (t) => {
  const { site, command, sshFlags } = await prepare(t, 1);
  const [m1, m2] = [site.members[0]!, await site.addHost("m2", site.proxy.address)];
  const place = [...m2.portFlags, "--data-dir", m2.at("data"), "--out", m2.directory];
  await m1.ctl("cluster", "grow", `m2=${m2.address}`, ...place, "--no-wait", "--yes");
  await m2.ctl("init", "--from", m2.at("m2.join"), "--yes");
  await restart(m2);
  site.members.push(m2);
  for (const flags of [[], ["--finish"]]) await m1.ctl(...command, ...sshFlags, ...flags);
  assert.match(await m1.ctl("member", "list"), /m2, https:.*, https:.*, true/);
});
