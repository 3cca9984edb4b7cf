// A backup directory with made-up content, and a place for its copies. No server is needed.

import assert from "node:assert/strict";
import { mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { type ChangeFrame, ChangeWriter } from "../../../src/admin/backup/change-file.ts";
import { Copier } from "../../../src/admin/backup/copier.ts";
import { openCopyStore } from "../../../src/admin/backup/copies.ts";
import type { Copy, CopyStore } from "../../../src/admin/backup/copy-store.ts";
import type { RestoreTarget } from "../../../src/admin/backup/recorded.ts";
import { findPoint } from "../../../src/admin/restore/find-point.ts";
import { mvccpb } from "../../../src/wire/protobuf/index.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { accessKey, secretKey } from "./s3-server.ts";

export const stem = "etcd-2020-01-01T000000Z-r1";
const valueBytes = 10_000;

interface SiteOptions {
  readonly to: string;
  readonly isEncrypted: boolean;
  readonly memberName?: string;
  /** That of the site's first backup. */
  readonly firstStem?: string;
  readonly credentials?: { readonly accessKey: string; readonly secretKey: string };
}

export async function createBucketSite(
  t: TestContext,
  { to, isEncrypted, memberName, firstStem = stem, credentials = { accessKey, secretKey } }: SiteOptions,
) {
  const root = await temporaryDirectory(t);
  const [directory, credentialsFile, identityFile, sharedCaFile] = [
    join(root, "backups"),
    join(root, "credentials"),
    join(root, "key"),
    join(root, "ca"),
  ];
  const changeFile = `${firstStem}.0000000000000002.changes`;
  // Tests limit the bytes that are uploaded. A post-quantum key would add 1.5 KB to each file.
  const [path, identity] = [join(directory, changeFile), await generateX25519Identity()];
  await writeFile(identityFile, identity);
  await writeFile(
    credentialsFile,
    `aws_access_key_id=${credentials.accessKey}\naws_secret_access_key=${credentials.secretKey}\n`,
    { mode: 0o600 },
  );
  await mkdir(directory);
  await writeFile(join(directory, `${firstStem}.db`), "snapshot");
  await (await ChangeWriter.create(path, { kind: "begin", clusterId: 1n, after: 1 })).close();
  const recipients = isEncrypted ? [await identityToRecipient(identity)] : [];
  const copies = { to, credentialsFile, recipients, region: "us-east-1", isVirtualHost: false, caFile: "" };
  const createCopier = () => new Copier({ copies, directory, owner: undefined, staged: join(root, "staged") });
  const running = createCopier();
  const warnings: string[] = [];
  const env = { ETCD_BACKUP_COPY_TO: to, ETCD_BACKUP_COPY_CREDENTIALS: credentialsFile };
  const lookup = {
    memberFile: join(root, "m.conf"),
    directory,
    env,
    identityFile,
    isLocal: false,
    onFetched() {},
    onWarning: (text: string): void => void warnings.push(text),
  };
  let atMs = Date.UTC(2020, 0, 1);
  return {
    copies,
    directory,
    lookup,
    path,
    sharedCaFile,
    warnings,
    copy: () => running.copy({ sharedCaFile, memberName }),
    /** As another process would. */
    copyAnew: () => createCopier().copy({ sharedCaFile, memberName }),
    /** A second later; without a revision, nothing was written. @returns the time */
    async record(modRevision?: number): Promise<number> {
      atMs += 1_000;
      const kv = mvccpb.KeyValue.create({
        key: Buffer.from("k"),
        modRevision: modRevision ?? 0,
        value: Buffer.alloc(valueBytes),
      });
      const frame: ChangeFrame =
        modRevision === undefined
          ? { kind: "quiet", atMs }
          : { kind: "changes", atMs, isLate: false, events: [mvccpb.Event.create({ kv })] };
      const writer = await ChangeWriter.resume(path, (await stat(path)).size);
      await writer.append([frame]).finally(() => writer.close());
      return atMs;
    },
    /** On a machine without backups. */
    async fetch(target: RestoreTarget = { kind: "latest" }) {
      const found = await findPoint({ ...lookup, directory: await temporaryDirectory(t) }, target);
      return { ...found, readChanges: () => readFile(join(found.directory, changeFile)) };
    },
  };
}

/** Each round adds one object of the size of its changes, also after a restart. */
export async function checkIncrementalCopies(site: Awaited<ReturnType<typeof createBucketSite>>): Promise<void> {
  const store = await openCopyStore(site.copies);
  await site.copy();
  const times: number[] = [];
  for (let revision = 2; revision <= 11; revision++) {
    const copy = revision < 7 ? site.copy : site.copyAnew;
    await site.record();
    assert.deepEqual(await copy(), []);
    times[revision] = await site.record(revision);
    const copied = await copy();
    const { sizeBytes = 0 } = (await listAll(store)).find(({ name }) => name === copied.join())!;
    assert.ok(sizeBytes > valueBytes && sizeBytes < valueBytes + 500, `${sizeBytes}`);
  }
  assert.ok((await (await site.fetch()).readChanges()).equals(await readFile(site.path)));
  assert.equal((await site.fetch({ kind: "time", atMs: times[5]! })).revision, 5);
  assert.equal((await site.fetch({ kind: "revision", revision: 3 })).revision, 3);
  assert.deepEqual(site.warnings, []);
}

export async function listAll(store: CopyStore): Promise<Copy[]> {
  const copies: Copy[] = [];
  await store.scan({}, (copy) => copies.push(copy) > 0);
  return copies;
}
