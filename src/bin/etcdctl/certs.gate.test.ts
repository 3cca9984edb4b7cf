// The files and the output of `etcdctl certs`, without running members. test/server/tls has the tests with members.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Machine } from "../../admin/certs/machines.ts";
import { reservePort } from "../../platform/base/testing/reserve-port.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { findMachineId, parseSans, readCertificates, readRevocationList } from "../../platform/tls/index.ts";
import { TestCa } from "../../platform/tls/testing/test-ca.ts";
import { runEtcdctl } from "./commands.ts";

const dayMs = 24 * 3_600_000;
const conf = `ETCD_NAME=m1
ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=https://m1.test:2379
ETCD_LISTEN_PEER_URLS=https://10.0.0.1:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://10.0.0.1:2380
ETCD_INITIAL_CLUSTER=m1=https://10.0.0.1:2380,m2=https://10.0.0.2:2380
ETCD_CERT_FILE=PKI/m1.crt
ETCD_KEY_FILE=PKI/m1.key
ETCD_PEER_CERT_FILE=PKI/m1.crt
ETCD_PEER_KEY_FILE=PKI/m1.key
`;

async function machine(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), "etcdctl-certs-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const file = join(directory, "etcd.conf");
  await writeFile(file, conf.replaceAll("PKI", join(directory, "pki")));
  const at = (...path: string[]) => join(directory, ...path);
  const clock = { aheadDays: 0 };
  const run = async (...args: string[]) => {
    const io = Object.assign(fakeIo(), { date: () => new Date(Date.now() + clock.aheadDays * dayMs) });
    const exitCode = await runEtcdctl(["certs", ...args, "--file", file], io);
    return { exitCode, stdout: io.stdoutText, stderr: io.stderrText };
  };
  return {
    at,
    clock,
    run,
    /** @returns standard output */
    async certs(...args: string[]) {
      const { exitCode, stdout, stderr } = await run(...args);
      assert.equal(exitCode, 0, stderr);
      return stdout;
    },
    certificate: async (...path: string[]) => new X509Certificate(await readFile(at(...path))),
    trusted: async (...path: string[]) => readCertificates({ setting: "", path: "" }, await readFile(at(...path))),
  };
}

test("the next command that is printed works with the variables for its paths set", async (t) => {
  const { at } = await machine(t);
  const env = { ETCDCTL_FILE: at("etcd.conf"), ETCDCTL_CA_DIR: at("authority") };
  const run = async (args: readonly string[]) => {
    const io = Object.assign(fakeIo(), { env });
    assert.deepEqual([await runEtcdctl(args, io), io.stderrText], [0, ""]);
    return io.stdoutText;
  };
  const next = /^ +etcdctl (certs --file .* --ca-dir .* issue client NAME)$/m.exec(await run(["certs", "init"]))![1]!;
  await run(next.split(" "));
  assert.match(await run(["certs", "init", "--ca-dir", at("other")]), /^Created the CA .*other/);
});

test("members get certificates for all names in the settings, and files where the settings have them", async (t) => {
  const { at, certs, certificate, run } = await machine(t);
  assert.match(await certs("init"), /^Created the CA "etcd CA .*authority\.json, valid until/);
  assert.match((await run("show")).stdout, /m1: its files were not checked|--cert-file/);
  const printed = await certs("issue", "member");
  const own = await certificate("pki", "m1.crt");
  assert.deepEqual(parseSans(own), {
    dns: ["m1.test", "localhost", "etcd-member"],
    ip: ["10.0.0.1", "127.0.0.1", "0:0:0:0:0:0:0:1"],
  });
  const [ca] = readCertificates({ setting: "", path: "" }, await readFile(at("pki/ca.crt")));
  assert.ok(own.verify(ca!.publicKey));
  const other = at("ca", "members", "m2");
  assert.ok(printed.includes(`Next:\n  tar -cC ${other} pki | ssh root@10.0.0.2 tar -xC ${at()}`));
  assert.deepEqual(await readdir(join(other, "pki")), [
    "ca.crt",
    "m2-admin.pem",
    "m2-backup.pem",
    "m2.crt",
    "m2.key",
    "revoked.crl",
  ]);
  for (const path of ["ca", "pki", "ca/members/m2/pki"]) {
    assert.equal((await stat(at(path))).mode & 0o777, 0o700, path);
  }
  for (const path of ["pki/authority.json", "pki/m1.key", "pki/m1-admin.pem", "ca/members/m2/pki/m2.key"]) {
    assert.equal((await stat(at(path))).mode & 0o777, 0o600, path);
  }
});

test("a second run changes nothing, and fixes what is missing or outdated", async (t) => {
  const { at, certs, certificate } = await machine(t);
  await certs("init");
  assert.match(await certs("init"), /^Found the CA/);
  await certs("issue", "member", "m4=10.0.0.4,m4.test");
  const first = await certificate("ca/members/m4/pki/m4.crt");
  assert.match(await certs("issue", "member", "m4=10.0.0.4,m4.test"), /^Kept the certificate for m4.*\n$/);
  await rm(at("ca/members/m4/pki/m4.key"));
  assert.match(await certs("issue", "member", "m4=10.0.0.4,m4.test"), /^Issued a certificate for m4/);
  const second = await certificate("ca/members/m4/pki/m4.crt");
  assert.notEqual(second.serialNumber, first.serialNumber);
  assert.match(await certs("issue", "member", "m4=10.0.0.44"), /^Issued a certificate for m4/);
});

test("without the CA, the certificate of this machine is shown", async (t) => {
  const { at, certs, run } = await machine(t);
  assert.match((await run("show")).stdout, /^Found no CA in .*, and no certificate of/);
  assert.ok((await certs("init")).includes(`Next:\n  etcdctl certs --file ${at("etcd.conf")} issue member\n`));
  await certs("issue", "member");
  await rm(at("pki/authority.json"));
  const { stdout } = await run("show");
  assert.match(stdout, /^Found no CA.*\nm1 {2}member .* days left, for 10\.0\.0\.1, .*m1\.test/);
});

test("files of other CAs are left as they are", async (t) => {
  const { at, certs, run } = await machine(t);
  await certs("init");
  await certs("issue", "client", "app");
  const other = await TestCa.create(t);
  const { cert, key } = await other.issue("m1");
  await certs("issue", "member");
  for (const [path, foreign] of [
    ["pki/m1.crt", cert],
    ["pki/ca.crt", other.caFile],
    ["pki/revoked.crl", cert],
  ] as const) {
    const before = await readFile(at(path));
    const bytes = await readFile(foreign);
    await writeFile(at(path), bytes);
    const { exitCode, stderr } = await run("renew", "m1");
    assert.equal(exitCode, 1);
    assert.match(stderr, new RegExp(`${path} was not issued by this CA and will not be replaced`));
    assert.deepEqual(await readFile(at(path)), bytes);
    await writeFile(at(path), before);
  }
  await rm(at("pki/m1.crt"));
  await writeFile(at("pki/m1.key"), await readFile(key));
  assert.match((await run("renew", "m1")).stderr, /m1\.key was not issued by this CA/);
});

test("certificates that are due are renewed, and reported before they expire", async (t) => {
  const { certs, run, certificate } = await machine(t);
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  await certs("init");
  await certs("issue", "client", "long", "--days", "1000");
  await certs("issue", "client", "short", "--days", "90");
  assert.match(await certs("renew"), /^No certificate needs renewal: all 2 have more than a third/);
  t.mock.timers.tick(70 * dayMs);
  assert.match(
    (await run("show")).stdout,
    /warning {2}short: the certificate expires in \d+ days.*\n.*etcdctl certs renew short/,
  );
  const before = await certificate("ca/clients/long/long.crt");
  assert.match(await certs("renew"), /^Issued a certificate for short/);
  assert.equal((await certificate("ca/clients/long/long.crt")).serialNumber, before.serialNumber);
  assert.match(
    await certs("renew", "--all"),
    /^Issued a certificate for long.*(?:\n .*)*\nIssued a certificate for short/,
  );
});

test("all certificates of a holder are revoked, and members get the CRL", async (t) => {
  const { at, certs, run, certificate } = await machine(t);
  await certs("init");
  await certs("issue", "member");
  await certs("issue", "client", "alice", "bob");
  const first = await certificate("ca/clients/alice/alice.crt");
  await certs("renew", "alice");
  const second = await certificate("ca/clients/alice/alice.crt");
  assert.match(
    await certs("revoke", "alice"),
    /^Revoked all certificates of alice\n {2}wrote .*(?:\n {2}wrote .*)*\nNext:\n {2}tar /,
  );
  for (const path of [at("pki/revoked.crl"), at("ca/members/m2/pki/revoked.crl")]) {
    const file = { setting: "", path };
    const { serials } = await readRevocationList(file, await readFile(path), async () => {});
    assert.deepEqual(new Set(serials.keys()), new Set([second.serialNumber, first.serialNumber]));
  }
  assert.equal(await certs("revoke", "alice"), "alice has no valid certificate left\n");
  const { stderr, exitCode } = await run("revoke", "carol");
  assert.equal(exitCode, 128);
  assert.match(stderr, /carol has no valid certificate\. Valid certificates: bob, m1, m2/);
  const shown = JSON.parse((await run("show", "-w", "json")).stdout) as {
    certificates: { name: string; isRevoked: boolean }[];
  };
  const revoked = shown.certificates.filter(({ isRevoked }) => isRevoked);
  assert.deepEqual(
    revoked.map(({ name }) => name),
    ["alice"],
  );
  assert.match(await certs("issue", "client", "alice"), /^Issued a certificate for alice/);
});

test("a name revokes neither this machine nor a successor, and an ID revokes one machine", async (t) => {
  const { at, certs, run, certificate } = await machine(t);
  const findId = async (path: string) => findMachineId(await certificate(path))!;
  const listRevoked = async () => {
    const { machines } = JSON.parse((await run("show", "-w", "json")).stdout) as { machines: Machine[] };
    return machines.filter(({ state }) => state === "revoked").map(({ id }) => id);
  };
  await certs("init");
  await certs("issue", "member");
  const [lost1, lost2] = [await findId("pki/m1.crt"), await findId("ca/members/m2/pki/m2.crt")];
  await certs("renew", "m1");
  assert.equal(await findId("pki/m1.crt"), lost1, "a renewal keeps the ID of this machine");
  assert.match((await run("revoke", "m2", "m1")).stderr, /m1 is a current member.*--force/);

  // As after a rebuild: the CA is the same, and the machines are new.
  for (const path of ["pki/m1.crt", "pki/m1.key", "ca/members"]) await rm(at(path), { recursive: true });
  await certs("issue", "member");
  const own = await findId("pki/m1.crt");
  assert.ok((await run("revoke", "m1")).stderr.includes(`several machines: ${own} (current), ${lost1};`));
  assert.match((await run("revoke", "m2")).stderr, /m2 names several machines/);
  assert.match((await run("revoke", own)).stderr, /is a current member/);
  assert.match((await run("revoke", "--lost")).stderr, /cannot tell which machines are lost: no member responds/);
  assert.match((await run("revoke", "m9/0123456789abcdef")).stderr, /the CA knows no machine m9/);
  assert.deepEqual(await listRevoked(), []);
  await certs("revoke", lost1, lost2);
  assert.deepEqual(await listRevoked(), [lost1, lost2]);
  await certs("revoke", "--force", "m1", "m9/0123456789abcdef");
  assert.deepEqual(await listRevoked(), [own, lost1, lost2]);
  await certs("issue", "member");
  assert.notEqual(await findId("pki/m1.crt"), own);
});

test("the CA is rotated in three steps, and an interrupted step is completed", async (t) => {
  const { at, certs, run, certificate, trusted } = await machine(t);
  await certs("init");
  await certs("issue", "member");
  const [old] = await trusted("pki/ca.crt");
  assert.match(await certs("rotate-ca"), /^Step 1 of 3/);
  assert.equal((await trusted("pki/ca.crt")).length, 2);
  assert.ok((await certificate("pki/m1.crt")).verify(old!.publicKey));

  const own = await readFile(at("pki/m1.crt"));
  await writeFile(at("pki/m1.crt"), "somebody else's");
  assert.equal((await run("rotate-ca", "--force")).exitCode, 1);
  await writeFile(at("pki/m1.crt"), own);
  assert.match(await certs("rotate-ca", "--force"), /^Step 2 of 3: /);
  const state = JSON.parse(await readFile(at("pki/authority.json"), "utf8"));
  state.issued[0].isPending = true;
  await writeFile(at("pki/authority.json"), JSON.stringify(state));
  assert.match(await certs("rotate-ca", "--force"), /^Step 2 of 3, continued.*\nIssued a certificate for m2/);
  const [next] = await trusted("pki/ca.crt");
  for (const path of ["pki/m1.crt", "ca/members/m2/pki/m2.crt"]) {
    assert.ok((await certificate(path)).verify(next!.publicKey), path);
  }
  assert.equal((await trusted("ca/members/m2/pki/ca.crt")).length, 2);
  assert.match(await certs("rotate-ca", "--force"), /^Step 3 of 3/);
  assert.deepEqual(
    (await trusted("ca/members/m2/pki/ca.crt")).map(({ subject }) => subject),
    [next!.subject],
  );
});

test("an offline CA, as earlier releases made it, stays in its directory", async (t) => {
  const { at, certs, certificate } = await machine(t);
  assert.match(await certs("init", "--offline-ca"), /ca\/authority\.json.*\n.*keep it secret, back it up/);
  assert.match(await certs("init"), /^Found the CA .*ca\/authority\.json/);
  await certs("issue", "member");
  assert.ok(!(await readdir(at("pki"))).includes("authority.json"));
  assert.equal((await certificate("pki/m1.crt")).subject, "O=etcd\nCN=m1");
  assert.equal((await certificate("pki/m1-backup.pem")).subject, "O=etcd backup\nOU=m1\nCN=root");
});

test("errors state what is allowed", async (t) => {
  const { certs, run } = await machine(t);
  const rejections: [string[], RegExp][] = [
    [["renew"], /there is no CA in .*: create one with etcdctl certs init/],
    [["issue", "member", "m4"], /members must be given as NAME=ADDRESS,\.\.\.: "m4"/],
    [["issue", "member", "m4=10.0.0.4:2379"], /a host must be an IP address or a DNS name, without a port/],
    [["issue", "client"], /needs names/],
    [["issue", "client", "../a"], /a name may contain only letters, .*: "\.\.\/a"/],
    [["issue", "client", "m1"], /m1 is already a member: choose another name/],
    [["issue", "client", "a", "--days", "0"], /--days must be at least 1: 0/],
  ];
  for (const [args, message] of rejections) {
    const { exitCode, stderr } = await run(...args);
    assert.notEqual(exitCode, 0, args.join(" "));
    assert.match(stderr, message);
    if (args[0] === "renew") {
      await certs("init");
      await certs("issue", "member");
    }
  }
});

test("step 3 of a rotation waits for this machine's member to renew itself, and does not repeat step 2", async (t) => {
  const { at, certs, run } = await machine(t);
  await certs("init");
  await certs("issue", "member");
  await certs("rotate-ca");
  const readState = async () => JSON.parse(await readFile(at("pki/authority.json"), "utf8"));
  const { issued } = await readState();
  await certs("rotate-ca", "--force");
  // As if step 2 had run elsewhere a moment ago: no member has renewed yet.
  const notRenewed = issued.map((record: object) => ({ ...record, confirmedStep: 1 }));
  await writeFile(at("pki/authority.json"), JSON.stringify({ ...(await readState()), issued: notRenewed }));
  const checked = await run("rotate-ca", "--endpoints", `https://127.0.0.1:${await reservePort()}`);
  assert.deepEqual([checked.exitCode, checked.stdout], [1, ""]);
  assert.match(checked.stderr, /not all members are ready/);
  assert.match(await certs("rotate-ca", "--force"), /^Step 2 of 3, continued.*\nIssued a certificate for m1/);
});

const listIssued = (printed: string) =>
  [...printed.matchAll(/^Issued a certificate for (\w+)/gm)].map(([, name]) => name);

for (const flags of [[], ["--offline-ca"]]) {
  for (const steps of [0, 1, 2]) {
    test(`an expired CA is replaced at once, after ${steps} steps of a rotation and certs init ${flags}`, async (t) => {
      const { certs, certificate, clock, run, trusted } = await machine(t);
      await certs("init", ...flags);
      await certs("issue", "member");
      await certs("issue", "client", "alice", "mallory", "--days", "4000");
      await certs("issue", "client", "brief");
      await certs("revoke", "mallory");
      clock.aheadDays = 400;
      await certs("issue", "member");
      for (let step = 0; step < steps; step++) await certs("rotate-ca", "--force", "--days", "4000");
      clock.aheadDays = 4_100;
      for (const command of ["renew", "renew alice", "issue member", "issue client bob", "rotate-ca"]) {
        const { exitCode, stderr } = await run(...command.split(" "));
        assert.match(stderr, /the CA expired on .* etcdctl certs rotate-ca --force/, command);
        assert.notEqual(exitCode, 0);
      }
      const printed = await certs("rotate-ca", "--force");
      assert.deepEqual(listIssued(printed), ["alice", "m1", "m2"]);
      assert.match(printed, /ssh root@10\.0\.0\.2 /);
      for (const path of ["pki/m1.crt", "ca/members/m2/pki/m2.crt", "ca/clients/alice/alice.crt"]) {
        const [ca, ...more] = await trusted(path, "../ca.crt");
        const { validToDate } = await certificate(path);
        assert.ok((await certificate(path)).verify(ca!.publicKey) && more.length === 0, path);
        assert.ok(validToDate.getTime() > Date.now() + 4_400 * dayMs, path);
      }
    });
  }
}

test("the replacement of an expired CA is completed after an interruption", async (t) => {
  const { at, certs, clock, run } = await machine(t);
  await certs("init");
  await certs("issue", "member");
  await certs("issue", "client", "zoe", "--days", "4000");
  await rm(at("ca/members/m2/pki/m2-admin.pem"));
  await mkdir(at("ca/members/m2/pki/m2-admin.pem"));
  clock.aheadDays = 4_000;
  assert.match((await run("rotate-ca", "--force")).stderr, /cannot write .*m2-admin\.pem/);
  await rm(at("ca/members/m2/pki/m2-admin.pem"), { recursive: true });
  assert.deepEqual(listIssued(await certs("rotate-ca", "--force")).sort(), ["m1", "m2", "zoe"]);
  assert.match(await certs("rotate-ca", "--force"), /^Step 1 of 3/);
});
