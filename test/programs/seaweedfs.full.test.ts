// Copies of backups in a real S3 server, which checks signatures and checksums.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { createBackupEntry } from "../../src/admin/backup/backup-directory.ts";
import { openCopyStore } from "../../src/admin/backup/copies.ts";
import { partBytes } from "../../src/admin/backup/limits.ts";
import { listCopies, toStem } from "../../src/admin/backup/list-copies.ts";
import { signRequest } from "../../src/admin/backup/s3-signature.ts";
import { findPoint } from "../../src/admin/restore/find-point.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { SeededRandom } from "../../src/platform/base/testing/seeded-random.ts";
import { testSeed } from "../../src/platform/base/testing/test-run.ts";
import { checkIncrementalCopies, createBucketSite, listAll } from "../admin/backup/bucket-site.ts";
import { BackupPlace } from "../admin/backup/etcdctl-backup.ts";
import { startOn } from "../bin/etcdutl/etcdutl.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { skipOutsideCi } from "../support/skip.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { install, missingMicromamba } from "./support/install.ts";

const credentials = { accessKey: "test", secretKey: "not/a+secret", sessionToken: undefined };
/** S3 lists 1,000 keys at a time. */
const keys = 1_005;

/** @returns the URL of an empty bucket */
async function startSeaweed(t: TestContext, bin: string): Promise<string> {
  let stop = async (): Promise<unknown> => undefined;
  // Before the directory is removed.
  t.after(() => stop());
  const directory = await temporaryDirectory(t);
  const config = join(directory, "s3.json");
  await writeFile(
    config,
    JSON.stringify({ identities: [{ name: "test", credentials: [credentials], actions: ["Admin"] }] }),
  );
  const ports = new Map<string, number>();
  for (const part of ["master", "volume", "filer", "s3"]) {
    for (const flag of [`${part}.port`, `${part}.port.grpc`]) ports.set(flag, await reservePort());
  }
  const args = [
    ...["server", "-s3", `-s3.config=${config}`, `-dir=${directory}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1"],
    ...["-master.telemetry=false", "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=128", "-volume.max=32"],
    ...[`-filer.localSocket=${directory}/filer.sock`, `-s3.localSocket=${directory}/s3.sock`],
    ...[...ports].map(([flag, port]) => `-${flag}=${port}`),
  ];
  const weed = spawn(join(bin, "weed"), args, { cwd: directory, stdio: "ignore" });
  const exited = once(weed, "exit");
  stop = () => (weed.kill("SIGKILL") ? exited : Promise.resolve());
  const host = `127.0.0.1:${ports.get("s3.port")}`;
  const create = async (): Promise<boolean> => {
    assert.equal(weed.exitCode, null);
    const request = { method: "PUT", host, path: "/bucket", query: {}, headers: {}, body: Buffer.alloc(0) };
    const { headers } = signRequest(request, { credentials, region: "us-east-1", now: new Date() });
    return (await fetch(`http://${host}/bucket`, { method: "PUT", headers }).catch(() => undefined))?.ok === true;
  };
  await eventually("the bucket is created", create, { withinMs: 120_000 });
  return `http://${host}/bucket`;
}

test("SeaweedFS stores, lists and returns the copies", async (t) => {
  const bin = await install({ name: "seaweedfs", conda: ["seaweedfs=4.18"] });
  if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
  const [bucket, directory] = [await startSeaweed(t, bin), await temporaryDirectory(t)];
  const credentialsFile = join(directory, "credentials");
  const open = async (prefix: string, secretKey = credentials.secretKey) => {
    await writeFile(credentialsFile, `aws_access_key_id=test\naws_secret_access_key=${secretKey}\n`, { mode: 0o600 });
    const settings = { region: "us-east-1", isVirtualHost: false, caFile: "", credentialsFile };
    return openCopyStore({ ...settings, to: `${bucket}/${prefix}` });
  };
  const [file, again] = [join(directory, "file"), join(directory, "again")];

  await t.test("a wrong key is rejected", async () => {
    await assert.rejects(listAll(await open("any", "wrong")), /SignatureDoesNotMatch/);
  });

  await t.test("a file in parts, below a prefix that needs escaping", async () => {
    const store = await open("a b+c&ü");
    const bytes = new SeededRandom(testSeed).bytes(partBytes + 5);
    await writeFile(file, bytes);
    await store.put(file, "large");
    assert.deepEqual(await listAll(store), [{ name: "large", sizeBytes: bytes.length }]);
    await store.get("large", again);
    assert.ok((await readFile(again)).equals(bytes));
    await assert.rejects(store.get("missing", again), /NoSuchKey/);
  });

  await t.test("more than a page of names, without those of a nested prefix", async () => {
    const store = await open("many");
    await writeFile(file, "");
    const names = Array.from({ length: keys }, (_, n) => createBackupEntry(new Date(n * 3_600_000), n).name);
    for (const name of [...names, "nested/other"]) await store.put(file, name);
    assert.deepEqual(
      (await listAll(store)).map(({ name }) => name),
      names,
    );
    const found = await listCopies(store, {
      stems: new Set([toStem(names[7]!)]),
      isEnough: ({ length }) => length > 1,
    });
    assert.deepEqual(found.map(({ name }) => name).sort(), [names[7], ...names.slice(-2)]);
  });

  await t.test("changes are copied in pieces, and joined again", async (t) => {
    await checkIncrementalCopies(await createBucketSite(t, { to: `${bucket}/pieces`, credentials, isEncrypted: true }));
  });

  await t.test("an encrypted backup is copied once, and fetched again", async (t) => {
    await open("etcd");
    const [place, identity, identityFile] = [
      await BackupPlace.make(t),
      await generateIdentity(),
      join(directory, "key"),
    ];
    await writeFile(identityFile, identity);
    const { server, client } = await startOn(t, "appliance", join(directory, "member"));
    const env = {
      ETCD_BACKUP_COPY_TO: `${bucket}/etcd`,
      ETCD_BACKUP_COPY_CREDENTIALS: credentialsFile,
      ETCD_BACKUP_ENCRYPT_TO: await identityToRecipient(identity),
    };
    await place.backUp(server.endpoint, [], env);
    await client.fill(new SeededRandom(testSeed), { keys: 100, leases: [] });
    const { path, copied } = JSON.parse((await place.run(server.endpoint, ["-w", "json"], env)).stdout);
    assert.deepEqual(
      copied.map((name: string) => join(place.path, name.replace(/\.v000001-\w+/, ""))),
      [path.replace(/db$/, "cluster.age"), `${path}.age`],
    );
    const bytes = await readFile(path);
    await rm(place.path, { recursive: true });
    const lookup = { memberFile: join(directory, "m.conf"), directory: place.path, env, identityFile, isLocal: false };
    const { point } = await findPoint({ ...lookup, onFetched() {}, onWarning: assert.fail }, { kind: "latest" });
    assert.ok((await readFile(point.snapshot)).equals(bytes));
  });
});
