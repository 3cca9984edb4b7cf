// Copies that are encrypted with age, compared with its own tool.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdir, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { generateHybridIdentity, generateX25519Identity, identityToRecipient } from "age-encryption";
import { findPoint } from "../../../src/admin/restore/find-point.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { createCopyCommand } from "./copy-command.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";
import { startMember } from "./start-member.ts";

function generateKey(path: string) {
  execFileSync("age-keygen", ["-o", path], { stdio: "ignore" });
  return { path, recipient: execFileSync("age-keygen", ["-y", path], { encoding: "utf8" }).trim() };
}

test("nothing leaves the machine in the clear, age opens it all, and a restore needs the key", async (t) => {
  if (spawnSync("age", ["--version"]).status !== 0) return skipOutsideCi(t, "age is missing: apt-get install age");
  const [directory, place, { program, kept }] = [
    await temporaryDirectory(t),
    await BackupPlace.make(t),
    await createCopyCommand(t),
  ];
  const keyOf = (name: string) => generateKey(join(directory, name));
  const [first, second, other] = [keyOf("first"), keyOf("second"), keyOf("other")];
  const { server } = await startMember(t);
  const put = (value: string) => runEtcdctl(["--endpoints", server.endpoint, "put", "a", value], fakeIo());
  await mkdir(join(directory, "pki"));
  await writeFile(join(directory, "pki/authority.json"), "the secret CA");
  const ca = { ETCD_TRUSTED_CA_FILE: join(directory, "pki/ca.crt") };

  const plain = await createCopyCommand(t);
  await (await BackupPlace.make(t)).backUp(server.endpoint, ["--copy-to", plain.program], ca);
  assert.match((await readdir(plain.kept)).join(), /^etcd-[\w-]+\.db,writer[\w.-]+$/, "an unencrypted copy has no CA");

  // Several chunks of age.
  await put("secret 1".repeat(30_000));
  await place.backUp(server.endpoint);
  const recording = startRecording(t, { directory: place.path, endpoint: server.endpoint });
  await put("secret 2");
  await recording.until(3);
  await recording.stop();
  const flags = ["--copy-to", program, "--encrypt-to", `${first.recipient},${second.recipient}`];
  await place.backUp(server.endpoint, flags, ca);
  const local = await place.names();
  const listCopies = async () => (await readdir(kept)).filter((name) => !name.startsWith("writer."));
  const copies = await listCopies();
  const clusterFile = copies.find((name) => name.endsWith(".cluster.age"))!;
  assert.equal(local.length, 3);
  const piece = copies.find((name) => name.endsWith(".r3.changes.age"))!;
  const copyOf = (name: string): string => (name.endsWith(".changes") ? piece : `${name}.age`);
  assert.deepEqual(copies.sort(), [...local.map(copyOf), clusterFile].sort());
  const open = (name: string, key: string) => execFileSync("age", ["--decrypt", "-i", key, join(kept, name)]);
  for (const name of copies) assert.ok(!(await readFile(join(kept, name))).includes("secret"), name);
  for (const name of local) assert.deepEqual(open(copyOf(name), second.path), await readFile(join(place.path, name)));
  const { caState, members } = JSON.parse(open(clusterFile, first.path).toString());
  assert.deepEqual([caState, members.length], ["the secret CA", 1]);

  const clear = await place.run(server.endpoint, ["--copy-to", program]);
  assert.match(clear.stderr, /not copied: .* has encrypted backups; set ETCD_BACKUP_ENCRYPT_TO/);
  assert.equal((await listCopies()).length, copies.length);

  const find = (identityFile?: string, revision = 3) => {
    const env = { ETCD_BACKUP_COPY_TO: program };
    const lookup = { memberFile: join(directory, "m.conf"), directory: place.path, env, identityFile, isLocal: false };
    return findPoint({ ...lookup, onFetched() {}, onWarning() {} }, { kind: "revision", revision });
  };
  assert.equal((await find()).revision, 3, "local backups need no key");
  await rm(place.path, { recursive: true });
  await assert.rejects(find(), /is encrypted: pass the private key with --identity FILE/);
  await assert.rejects(find(other.path), /cannot decrypt .*no identity matched/);
  const backup = local.find((name) => name.endsWith("-r2.db"))!;
  await truncate(join(kept, `${backup}.age`), 200_000);
  await assert.rejects(find(first.path, 2), /cannot decrypt .*-r2.db.age/);
  assert.deepEqual(await readdir(join(place.path, (await place.names()).join())), []);
  assert.equal((await find(first.path)).revision, 3);
});

test("a recipient that is mistyped, or a private key, is rejected without being shown", async (t) => {
  const place = await BackupPlace.make(t);
  for (const recipient of ["age1mistyped", "AGE-SECRET-KEY-1SECRET"]) {
    const { exit, stderr } = await place.run("127.0.0.1:1", ["--copy-to=/bin/false", "--encrypt-to", recipient]);
    assert.deepEqual([exit, /public key/.test(stderr), stderr.includes(recipient)], [128, true, false]);
  }
});

test("a post-quantum key is rejected beside a classic one", async (t) => {
  const identities = [await generateHybridIdentity(), await generateX25519Identity()];
  const recipients = (await Promise.all(identities.map((one) => identityToRecipient(one)))).join();
  const place = await BackupPlace.make(t);
  const { exit, stderr } = await place.run("127.0.0.1:1", ["--copy-to=/bin/false", "--encrypt-to", recipients]);
  assert.deepEqual([exit, /mix post-quantum and classic/.test(stderr)], [128, true]);
});
