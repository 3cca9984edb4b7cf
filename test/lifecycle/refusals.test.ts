// A command that refuses has changed no file. Each case fails at the last check that its command makes.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { parseConf } from "../../src/admin/settings/edit-conf.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { awaitCurrentCertificates } from "./certificates.ts";
import { addresses, Site } from "./site.ts";

/** No interface has this address (RFC 5737), so no listener can bind it. */
const absent = "192.0.2.1";

test("a command that refuses has changed no file", async (t) => {
  const site = await Site.create(t);
  const [m1, m2, m3] = site.members as [Host, Host, Host];
  const other = await site.addHost("n1", addresses[3]!);
  const place = (host: Host) => ["--data-dir", host.at("data"), ...host.portFlags];
  const init = ["init", "--tls", "--name", "n1", ...place(other), "--cluster"];
  const out = ["--out", m1.directory, "--yes"];
  const unstartable = "ETCD_LIMITS_FILE=/missing";
  await awaitCurrentCertificates(site);
  await m1.ctl("certs", "issue", "client", "alice");

  await t.test("init", async () => {
    await other.refuses([...init, `n1=${absent}`], /could not start/);
    await other.refuses([...init, `n1=${other.address},root=${m1.address}`], /root is the name of the root user/);
    writeFileSync(other.at("n2.conf"), "");
    await other.refuses([...init, `n1=${other.address},n2=${m1.address}`, "--other-hosts", other.directory], /exists/);
    mkdirSync(other.at("pki"));
    writeFileSync(other.at("pki/n1.key"), "the only copy");
    await other.refuses([...init, `n1=${other.address}`], /not issued by this CA/);
    rmSync(other.at("pki"), { recursive: true });
  });

  await t.test("certs", async () => {
    await m1.refuses(["certs", "issue", "client", "bob", "m2"], /already a member/);
    await m1.refuses(["certs", "issue", "member", `m4=${absent}`, `alice=${absent}`], /already a client/);
    await m1.refuses(["certs", "issue", "prometheus", "--days", "0"], /--days/);
    await m1.refuses(["certs", "renew", "alice", "nobody"], /no valid certificate/);
    await m1.refuses(["certs", "revoke", "alice", "m2"], /current member/);
    writeFileSync(m1.at("ca/clients/alice/alice.crt"), "replaced");
    await m1.refuses(["certs", "rotate-ca"], /not issued by this CA/);
  });

  await t.test("cluster", async () => {
    const hosts = `m4=${addresses[3]},alice=${m1.address}`;
    await m1.refuses(["cluster", "grow", hosts, ...out], /already a client/);
    await m1.refuses(["cluster", "add-proxy", hosts, ...out], /already a client/);
    await m1.refuses(["cluster", "move", `m2=${addresses[3]},m1=${absent}`, ...out], /could not start/);
    await m1.refuses(["cluster", "move", "--offline", `m2=${m1.address},m1=${addresses[3]}`, ...out], /has a leader/);
    await m1.refuses(["cluster", "remove", "p1,m1", "--yes"], /its own revocation/);
    await m1.refuses(["cluster", "restart", "--when-safe", "--target-version", "3.4.0", "--yes"], /cannot run in/);
  });

  await t.test("backup, restore and auth apply", async () => {
    await m1.refuses(
      ["backup", "--directory", m1.at("backups"), "--copy-to", "/bin/true", "--encrypt-to", "nobody"],
      /encrypt-to/,
    );
    writeFileSync(m1.at("damaged.db"), "no snapshot");
    await m1.refuses(["restore", m1.at("damaged.db"), "--yes"], /damaged\.db/);
    await m1.refuses(["restore", "--prepare", "--directory", m1.at("backups"), "--yes"], /backup/i);
    writeFileSync(m1.at("users.yaml"), "users: { new: {}, last: { roles: [missing] } }");
    await m1.refuses(["auth", "apply", m1.at("users.yaml"), "--yes"], /missing/);
    assert.equal(await m1.ctl("user", "list"), "app\nroot\n");
  });

  await t.test("init --from", async () => {
    await other.ctl(...init, `n1=${other.address}`);
    other.start();
    await eventually("the other cluster runs", () => other.ctl("endpoint", "health"), hangTimeout);
    const blank = await site.addHost("m2", m2.address);
    const there = ["--out", other.directory, "--yes"];
    await other.ctl("cluster", "grow", `m2=${m2.address}`, ...place(blank), "--no-wait", ...there);
    await other.ctl(
      "cluster",
      "add-proxy",
      `p1=${site.proxy.address}`,
      "--client-port",
      `${site.proxy.ports.client}`,
      ...there,
    );
    const from = (name: string) => ["init", "--from", other.at(`${name}.join`), "--yes"];
    await blank.ctl(...from("m2"), "--dry-run");
    await blank.refuses([...from("m2"), unstartable], /could not start/);
    await blank.refuses([...from("p1"), "--data-dir", blank.at("data")], /already in use/);
    await m2.refuses(from("m2"), /for another cluster/);
    await other.stop();
    await m2.refuses(from("m2"), /for another cluster/);

    // A proxy may move to another cluster, and keeps its former key.
    await site.proxy.stop();
    const key = site.proxy.readFiles()["pki/p1-proxy.pem"]!;
    await site.proxy.ctl(...from("p1"));
    assert.ok(Object.values(site.proxy.readFiles()).includes(key));
  });

  await t.test("init --replace and cluster recover", async () => {
    await m3.stop();
    const replace = ["init", "--replace", "m3", "--endpoints", m1.clientUrl, "--yes"];
    await eventually("m3 counts as dead", () => m3.ctl(...replace, "--dry-run"), hangTimeout);
    await m3.refuses([...replace, unstartable], /could not start/);
    assert.match(await m1.ctl("member", "list"), /started, m3/);
    await m1.refuses(["cluster", "recover", ...out], /has not lost its quorum/);
  });
});

test("settings that cannot be edited stop a move, but no recovery", async (t) => {
  const site = await Site.create(t, { size: 2, isPlain: true });
  const [m1, m2] = site.members as [Host, Host];
  const settings = [...parseConf(readFileSync(m1.at("etcd.conf")))];
  const yaml = settings
    .map(([name, value]) => `${name.slice(5).toLowerCase().replaceAll("_", "-")}: ${value}\n`)
    .join("");
  writeFileSync(m1.at("etcd.conf"), yaml);
  await m1.refuses(
    ["cluster", "move", `m1=${addresses[3]}`, "--yes"],
    /cannot change ETCD_\w+: etcd gets it from file/,
  );
  await m2.kill();
  const { exit, stderr } = await m1.tryCtl(["cluster", "recover", ...site.restartFlags, "--yes"]);
  assert.equal(exit, 0, stderr);
  assert.match(stderr, /Set the initial cluster to m1=/);
  assert.equal(readFileSync(m1.at("etcd.conf"), "utf8"), yaml);
});
