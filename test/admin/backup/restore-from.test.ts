// `etcdctl restore --from`: a rehearsal, and the rebuild of a lost cluster with TLS and users.
// @weight core
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { findClusterFile } from "../../../src/admin/restore/prepare-machine.ts";
import { recallBackups } from "../../../src/admin/restore/rebuild.ts";
import { reservePort } from "../../../src/platform/base/testing/reserve-port.ts";
import { loopbackHost, otherLoopbackHosts, spareLoopbackHost } from "../../support/addresses.ts";
import { Host } from "../../support/hosts/host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { Operator } from "../cluster/cluster-command.ts";
import { accessKey, S3Server, secretKey } from "./s3-server.ts";

test("one command rehearses a restore, and one rebuilds the first member", async (t) => {
  const [s3, directory] = [await S3Server.start(t), await temporaryDirectory(t)];
  const services = await ServiceManager.start(t, directory);
  const ports = { client: await reservePort(), peer: await reservePort() };
  const createHost = (name: string, address: string): Host => {
    const installation = { command: ownCommand, env: services.env };
    const host = new Host({ name, address, ports, directory: join(directory, name), installation });
    services.add(host);
    return host;
  };
  const run = async (host: Host, ...args: string[]): Promise<string> => {
    const { exit, stdout, stderr } = await host.tryCtl(args);
    assert.equal(exit, 0, stdout + stderr);
    return stdout + stderr;
  };
  const [identity, identityFile, credentials] = [
    await generateIdentity(),
    join(directory, "key"),
    join(directory, "s3"),
  ];
  const keys = `aws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n`;
  await writeFile(identityFile, identity);
  await writeFile(credentials, keys, { mode: 0o600 });
  const [bucket, recipient] = [`http://${s3.host}/bucket/etcd`, await identityToRecipient(identity)];
  const recipients = `${recipient},${await identityToRecipient(await generateIdentity())}`;
  const backUp = (host: Host) => [
    ...[
      "backup",
      "--member-file",
      host.at("etcd.conf"),
      "--directory",
      host.at("backups"),
      "--keep=5",
      "--keep-for=48h",
    ],
    ...["--copy-to", bucket, "--copy-credentials", credentials, "--encrypt-to", recipients],
  ];
  const restore = (host: Host, ...flags: string[]) => [
    ...["restore", "--from", bucket, "--credentials", credentials, "--identity", identityFile, "--yes"],
    ...["--file", host.at("etcd.conf"), "--service", host.name],
    ...["--directory", host.at("backups"), "--data-dir", host.at("data"), ...flags],
  ];
  const enabled = new Set<string>();
  services.hook = (verb, unit) => void (verb === "enable" && enabled.add(unit));

  const old = createHost("old", loopbackHost);
  const own = ["--name", "m1", "--data-dir", old.at("data"), ...old.portFlags, "ETCD_MAX_TXN_OPS=77"];
  await run(old, "init", "--tls", "--cluster", `m1=${old.address}`, ...own);
  await services.run("start", "old");
  const patient = ["--dial-timeout=60s", "--command-timeout=60s"];
  await run(old, ...patient, "user", "add", "root", "--no-password");
  await run(old, "user", "grant-role", "root", "root");
  await run(old, "auth", "enable");
  await run(old, "put", "a", "kept");
  await run(old, "certs", "issue", "client", "root");
  await run(old, ...backUp(old));

  await t.test("a machine with a member is refused", async () => {
    await old.refuses(restore(old), /has the settings of m1: --from needs a new machine/);
    await old.refuses(restore(old, "--name=m1", `--address=${old.address}`), /--from needs a new machine/);
    await old.refuses(restore(old, "--name=m1"), /both --name and --address/);
    await old.refuses(restore(old, "--file", old.at("other.conf")), /has a member's data/);
  });
  await services.run("stop", "old");

  await t.test("a rehearsal writes nothing to the bucket, not even with the cluster's backup settings", async () => {
    const lab = createHost("lab", otherLoopbackHosts[0]);
    const before = [...s3.objects.keys()];
    assert.match(await run(lab, ...restore(lab)), /on localhost only[\s\S]*Restored and healthy: 1 keys/);
    assert.equal(await run(lab, "get", "a"), "a\nkept\n");
    assert.doesNotMatch(await readFile(lab.at("etcd.conf"), "utf8"), /^ETCD_MAX_TXN_OPS/m);
    assert.match((await lab.tryCtl(backUp(lab))).stderr, /has backups of another cluster/);
    assert.deepEqual([[...s3.objects.keys()], enabled.has("lab")], [before, false]);
    await services.run("stop", "lab");
  });

  await t.test("a rebuild survives an interruption after each change, and continues the backups", async () => {
    const m1 = createHost("new", spareLoopbackHost);
    const rebuild = restore(m1, "--name=m1", `--address=${m1.address}`);
    assert.match(await run(m1, ...rebuild, "--dry-run"), /^tls +with the former CA/m);
    assert.ok(!existsSync(m1.at("pki")) && !existsSync(m1.at("etcd.conf")));
    assert.match(
      (await m1.tryCtl([...rebuild, "ETCD_LIMITS_FILE=/nonexistent"])).stderr,
      /Copy the files that they name/,
    );
    const { changes } = await new Operator(t, m1.env).throughInterruptions(rebuild);
    t.diagnostic(changes.join("; "));
    assert.ok(enabled.has("new"));
    assert.match(await readFile(m1.at("etcd.conf"), "utf8"), /^ETCD_MAX_TXN_OPS=77$/m);
    const readAs = (cert: string, key = cert) =>
      m1.tryCtl([
        "--endpoints",
        m1.clientUrl,
        "--cacert",
        old.at("pki/ca.crt"),
        "--cert",
        cert,
        "--key",
        key,
        "get",
        "a",
      ]);
    const client = old.at("ca/clients/root/root");
    assert.equal((await readAs(`${client}.crt`, `${client}.key`)).stdout, "a\nkept\n");
    assert.notEqual((await readAs(old.at("pki/m1-admin.pem"))).exit, 0, "the lost member is revoked");

    await run(m1, "put", "a", "new");
    assert.match(await run(m1, ...rebuild), /is rebuilt already/);
    assert.equal(await run(m1, "get", "a"), "a\nnew\n");
    await run(m1, ...backUp(m1));
    assert.match(await run(m1, ...restore(m1, "--list")), /copies of m1:\n.* revision 2\n.* revision 1000000001\n$/);
  });

  await t.test("the backups get their former settings, or else those that the key and the files show", async () => {
    const env = { ETCD_BACKUP_COPY_TO: bucket, ETCD_BACKUP_COPY_CREDENTIALS: credentials };
    const lookup = {
      memberFile: join(directory, "m.conf"),
      directory,
      env,
      identityFile,
      isLocal: false,
      onFetched() {},
      onWarning() {},
    };
    const former = (await findClusterFile(lookup))!;
    const place = { ETCD_BACKUP_COPY_TO: bucket, ETCD_BACKUP_COPY_REGION: "us-east-1" };
    assert.deepEqual(await recallBackups(former, { lookup, fetched: undefined }), {
      isEnabled: true,
      credentials: keys,
      variables: {
        ...place,
        ETCD_BACKUP_ENCRYPT_TO: recipients,
        ETCD_BACKUP_KEEP: "5",
        ETCD_BACKUP_KEEP_FOR: "48h0m0s",
      },
    });
    await writeFile(join(directory, "some.changes"), "");
    const { variables } = await recallBackups({ members: [] }, { lookup, fetched: directory });
    assert.deepEqual(variables, { ...place, ETCD_BACKUP_ENCRYPT_TO: recipient, ETCD_BACKUP_CONTINUOUS: "yes" });
  });
});
