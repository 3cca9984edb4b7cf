// A cluster with TLS and users loses all its machines, and is rebuilt at other addresses from the bucket and the key.
// @weight core
import assert from "node:assert/strict";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { reservePort } from "../../../src/platform/base/testing/reserve-port.ts";
import { loopbackHost, otherLoopbackHosts, spareLoopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { copyFiles } from "../../support/copy-files.ts";
import { Host } from "../../support/hosts/host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { Operator } from "../cluster/cluster-command.ts";
import { startRecording } from "./recording.ts";
import { accessKey, S3Server, secretKey } from "./s3-server.ts";

const names = ["m1", "m2", "m3"];
const hangTimeout = { withinMs: 100_000 };

/** Three machines, with a directory each. */
async function createSite(t: TestContext, hosts: readonly string[]) {
  const directory = await temporaryDirectory(t);
  const services = await ServiceManager.start(t, directory);
  const operator = new Operator(t, services.env);
  const [clientPort, peerPort] = [await reservePort(), await reservePort()];
  const at = (name: string, path: string): string => join(directory, name, path);
  const run = async (...args: readonly string[]): Promise<string> => {
    const { exit, stdout, stderr } = await operator.run(...args);
    assert.equal(exit, 0, stdout + stderr);
    return stdout + stderr;
  };
  const members = names.map((name, n) => `${name}=${hosts[n]}`).join();
  const ports = ["--client-port", `${clientPort}`, "--peer-port", `${peerPort}`];
  const init = async (): Promise<void> => {
    const own = ["--name", "m1", "--file", at("m1", "etcd.conf"), "--data-dir", at("m1", "data"), "--skip-check"];
    const printed = await run("init", "--tls", "--cluster", members, "--token=t", ...ports, ...own);
    const machines = names.map(
      (name, n) =>
        new Host({ name, address: hosts[n]!, ports: { client: clientPort, peer: peerPort }, directory: at(name, "") }),
    );
    await copyFiles(printed, { from: machines[0]!, to: machines });
    for (const machine of machines) services.add(machine);
  };
  const endpoints = hosts.map((host) => `https://${host}:${clientPort}`);
  return { at, endpoints, init, members, operator, ports, run, services };
}

test("three new machines, the bucket and the key are enough", async (t) => {
  const [s3, safe] = [await S3Server.start(t), await temporaryDirectory(t)];
  const [identity, keyFile, credentials] = [await generateIdentity(), join(safe, "key"), join(safe, "credentials")];
  await writeFile(keyFile, `# a comment\n${identity}\n`);
  await writeFile(credentials, `aws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n`, { mode: 0o600 });
  const bucket = `http://${s3.host}/bucket/etcd`;
  const recipient = await identityToRecipient(identity);
  const record = ({ at }: Awaited<ReturnType<typeof createSite>>) => {
    const copies = ["--copy-to", bucket, "--copy-credentials", credentials, "--encrypt-to", recipient];
    const flags = ["--member-file", at("m1", "etcd.conf"), ...copies];
    return startRecording(t, { directory: at("m1", "backups"), flags });
  };

  const old = await createSite(t, [loopbackHost, ...otherLoopbackHosts]);
  await old.init();
  for (const name of names) await old.services.run("start", name);
  await old.run("certs", "issue", "client", "root", "--file", old.at("m1", "etcd.conf"));
  // The clients keep these files.
  const fileOf = (name: string): string => old.at("m1", `ca/clients/root/${name}`);
  const tls = ["--cacert", fileOf("ca.crt"), "--cert", fileOf("root.crt"), "--key", fileOf("root.key")];
  const client = (endpoint: string, ...args: readonly string[]) =>
    old.run("--endpoints", endpoint, ...tls, "--dial-timeout=60s", "--command-timeout=60s", ...args);
  await client(old.endpoints[0]!, "user", "add", "root", "--no-password");
  await client(old.endpoints[0]!, "user", "grant-role", "root", "root");
  await client(old.endpoints[0]!, "auth", "enable");
  await client(old.endpoints[0]!, "put", "a", "in the backup");
  const first = record(old);
  await first.begun(2);
  await client(old.endpoints[1]!, "put", "b", "recorded");
  await first.until(3);
  await eventually("the recorder has copied", async () => s3.objects.size >= 3, hangTimeout);
  await first.stop();
  await old.run(
    ...["backup", "--member-file", old.at("m1", "etcd.conf"), "--directory", old.at("m1", "backups")],
    ...["--copy-to", bucket, "--copy-credentials", credentials, "--encrypt-to", recipient],
  );
  for (const name of names) await old.services.run("stop", name);
  // Without the last backup, the restore needs the recorded changes.
  for (const key of s3.objects.keys()) if (key.endsWith("-r3.db.age")) s3.objects.delete(key);

  const site = await createSite(t, [spareLoopbackHost, loopbackHost, otherLoopbackHosts[0]]);
  const conf = site.at("m1", "etcd-backup.conf");
  await mkdir(dirname(conf));
  const copies = `ETCD_BACKUP_COPY_TO=${bucket}\nETCD_BACKUP_COPY_CREDENTIALS=${credentials}\n`;
  await writeFile(conf, `ETCD_BACKUP_DIRECTORY=${site.at("m1", "backups")}\n${copies}`);
  const restore = (name: string) => ["restore", "--file", site.at(name, "etcd.conf"), "--service", name, "--yes"];
  const prepare = [...restore("m1"), "--prepare", "--identity", keyFile];
  const prepared = await site.run(...prepare);
  assert.match(prepared, /Installed the cluster's CA/);
  assert.match(await site.run(...prepare, "-w", "json"), /^\{"changed":false,"initArguments":\[/m);
  assert.ok(
    prepared.includes(`etcdctl init --tls --cluster ${old.members} --name m1 ${old.ports.join(" ")}`),
    prepared,
  );
  assert.match(await site.run(...prepare), /CA is already in/);
  await site.init();
  const authority = await readFile(site.at("m1", "pki/authority.json"));
  assert.match(await site.run(...prepare), /has another CA, or a later state of this one, and is unchanged/);
  assert.deepEqual(await readFile(site.at("m1", "pki/authority.json")), authority);

  const waiting = site.operator.begin(...restore("m1"), "--latest", "--identity", keyFile);
  t.after(() => waiting.kill("SIGKILL"));
  await waiting.until(/Waiting for a majority/, hangTimeout.withinMs);
  const like = async () => (await site.operator.run(...restore("m2"), "--like", "m1")).exit === 0;
  await eventually("m1 runs, and m2 is restored", like, hangTimeout);
  assert.equal((await waiting.end(hangTimeout.withinMs)).exit, 0);
  // The last machine comes after the cluster has accepted a write.
  await client(site.endpoints[0]!, "put", "c", "new");
  await site.run(...restore("m3"), "--like", "m1");
  for (const endpoint of site.endpoints) {
    assert.equal(await client(endpoint, "get", "", "--prefix"), "a\nin the backup\nb\nrecorded\nc\nnew\n");
    assert.match(await client(endpoint, "auth", "status"), /Status: true/);
  }
  const hashes = await client(site.endpoints.join(), "endpoint", "hashkv");
  assert.equal(
    new Set(
      hashes
        .trim()
        .split("\n")
        .map((line) => line.split(", ")[1]),
    ).size,
    1,
    hashes,
  );

  const certs = (...args: readonly string[]) => site.run("certs", ...args, "--file", site.at("m1", "etcd.conf"));
  const readAs = async (admin: string) => {
    const own = ["--cacert", fileOf("ca.crt"), "--cert", admin, "--key", admin];
    return (await site.operator.run("--endpoints", site.endpoints[1]!, ...own, "get", "a")).exit === 0;
  };
  for (const name of names) assert.ok(!(await readAs(old.at(name, `pki/${name}-admin.pem`))), `the lost ${name}`);
  assert.match(await certs("show"), /^ {2}m3\/\w+ {2}member, current.*\n {2}m3\/\w+ {2}member, revoked/m);
  for (const name of names) assert.ok(await readAs(site.at(name, `pki/${name}-admin.pem`)), name);

  const third = record(site);
  await third.begun(1_000_000_001);
  await third.stop();
});
