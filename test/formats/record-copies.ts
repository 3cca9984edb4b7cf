// `node test/formats/record-copies.ts <dist>/bin <version>` writes testdata/copies-<version>.tar.gz with the programs
// of a release: the CA's file, a backup directory, and its plain and encrypted copies in a bucket. See copies.test.ts.
// The private keys in a sample belong to nothing else.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { lastRecorded } from "../admin/backup/recording.ts";
import { accessKey, S3Server, secretKey } from "../admin/backup/s3-server.ts";
import { freeAddress } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { Conversation } from "../support/command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const [bin, version] = process.argv.slice(2) as [string, string];
const archive = join(import.meta.dirname, `testdata/copies-${version}.tar.gz`);
assert.ok(!existsSync(archive), `${archive} exists: the sample of a release is never replaced`);

test(`the copies of ${version} are recorded`, async (t) => {
  const [work, sample, s3] = [await temporaryDirectory(t), await temporaryDirectory(t), await S3Server.start(t)];
  const [file, backups, credentials] = [join(work, "etcd.conf"), join(sample, "backups"), join(work, "credentials")];
  const ctl = (...args: string[]): string => execFileSync(join(bin, "etcdctl"), args, { encoding: "utf8" });
  const start = (program: string, args: readonly string[]): Conversation => {
    const child = new Conversation(join(bin, program), args, {});
    t.after(() => child.kill("SIGKILL"));
    return child;
  };
  const [clientPort, peerPort] = [(await freeAddress()).split(":")[1]!, (await freeAddress()).split(":")[1]!];
  const place = ["--data-dir", join(work, "data"), "--client-port", clientPort, "--peer-port", peerPort];
  ctl("init", "--single", "--tls", "--name", "m1", "--file", file, "--skip-check", ...place);
  ctl("certs", "issue", "client", "ann", "bob", "--file", file);
  start("etcd", ["--config-file", file]);
  const ann = join(work, "ca/clients/ann/ann");
  const tls = ["--cacert", join(work, "pki/ca.crt"), "--cert", `${ann}.crt`, "--key", `${ann}.key`];
  const connect = ["--endpoints", `https://localhost:${clientPort}`, ...tls];
  await eventually("the member serves", async () => ctl("put", "a", "0", ...connect));
  ctl("certs", "revoke", "bob", "--file", file);

  const follow = ["backup", "--follow", "--directory", backups, "--member-file", file, ...connect];
  const record = async (flags: readonly string[], meanwhile: () => Promise<unknown>): Promise<void> => {
    const recorder = start("etcdctl", [...follow, ...flags]);
    await meanwhile();
    recorder.kill("SIGTERM");
    await recorder.end(60_000);
  };
  let atMs = 0;
  await record([], async () => {
    await eventually("it records", async () => readdirSync(backups).some((name) => name.endsWith(".changes")));
    for (const revision of [3, 4]) {
      atMs = Date.now();
      ctl("put", "a", `of revision ${revision}`, ...connect);
      await eventually("it is recorded", async () => (await lastRecorded(backups)) === revision);
    }
  });
  const identity = await generateIdentity();
  writeFileSync(credentials, `aws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n`, { mode: 0o600 });
  const kinds = [
    { prefix: "plain", recipient: "", suffixes: [".db", ".changes"] },
    { prefix: "encrypted", recipient: await identityToRecipient(identity), suffixes: [".db", ".changes", ".cluster"] },
  ];
  for (const { prefix, recipient, suffixes } of kinds) {
    const to = ["--copy-to", `http://${s3.host}/bucket/${prefix}`, "--copy-credentials", credentials];
    const isCopied = (suffix: string) => s3.objects.keys().some((key) => key.includes(prefix) && key.includes(suffix));
    // A recorder copies when it starts.
    await record([...to, `--encrypt-to=${recipient}`], () =>
      eventually("all is copied", async () => suffixes.every(isCopied)),
    );
  }
  for (const [key, content] of s3.objects) {
    mkdirSync(dirname(join(sample, "bucket", key)), { recursive: true });
    writeFileSync(join(sample, "bucket", key), content);
  }
  writeFileSync(join(sample, "backup.key"), identity);
  writeFileSync(join(sample, "time-of-revision-3"), String(atMs));
  cpSync(join(work, "pki/authority.json"), join(sample, "authority.json"));
  const portable = ["--exclude=.etcd-backup-*", "--owner=0", "--group=0", "--numeric-owner"];
  execFileSync("tar", ["--create", "--gzip", ...portable, "--file", archive, "--directory", sample, "."]);
});
