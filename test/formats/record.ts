// `APPLIANCE_TEST_BUILD=<dist> node test/formats/record.ts` writes testdata/release-<version>.tar.gz: two data
// directories and a backup with recorded changes, and the contents that this build reported for them. Of the older
// samples, format-1 is from 0.1.0, and format-2, from 0.2.0, adds the saved key index and users. Release 1.0.0 has
// format 2 as well, 1.1.0 to 1.4.0 have format 3, and 2.0.0 has format 4.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { applianceVersion } from "../../src/platform/base/index.ts";
import { lastRecorded } from "../admin/backup/recording.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { Conversation } from "../support/command.ts";
import { ownCommand } from "../support/own-command.ts";
import { TestServer } from "../support/server.ts";
import { asRoot, type BackupContents, contentsOf, endings, etcdctl, requestV2 } from "./contents.ts";

const root = (command: string): string => `${command} ${asRoot}`;

async function grantLease(server: TestServer): Promise<string> {
  return (await etcdctl(server, root("lease grant 100000"))).split(" ")[1]!;
}

/** @returns queries that show all that was written */
async function fill(server: TestServer): Promise<string[]> {
  const lease = await grantLease(server);
  const writes = Array.from({ length: 24 }, (_, n) =>
    n % 5 === 4 ? `del key/${(n - 1) % 7}` : `put key/${n % 7} value-${n}`,
  );
  writes.push(`put large ${"x".repeat(100_000)}`, `put leased é --lease ${lease}`);
  writes.push("compaction --physical 12", "put key/0 last");
  writes.push("user add ann:password", "role add readers", "user grant-role ann readers");
  writes.push("role grant-permission readers read key/ --prefix");
  writes.push("user add root:password", "role add root", "user grant-role root root", "auth enable");
  const putV2 = (key: string) =>
    requestV2(server, `/v2/keys/${key}`, { method: "PUT", body: new URLSearchParams({ value: key }) });
  // One v2 key is in a raft snapshot, and one only in the WAL.
  await putV2("old/first");
  for (const command of writes) await etcdctl(server, command);
  await putV2("old/second");
  const queries = ["get --from-key a -w fields", "get --from-key a -w fields --rev 12", "endpoint hashkv"];
  queries.push(`lease timetolive ${lease} --keys`, "auth status", "user get ann", "role get readers");
  return [...queries.map(root), "get key/0 --user ann:password", "/v2/keys/old?recursive=true&sorted=true"];
}

/** Makes a backup, then writes while the changes are recorded. */
async function backUp(
  server: TestServer,
  { directory, queries }: { directory: string; queries: string[] },
): Promise<BackupContents> {
  await etcdctl(server, root(`backup --directory ${directory}`));
  const snapshot = await contentsOf(server, queries);
  const [program, ...own] = ownCommand("etcdctl");
  const args = [...own, "--endpoints", server.endpoint, ...root(`backup --follow --directory ${directory}`).split(" ")];
  const recorder = new Conversation(program, args);
  /** @returns the revision, once it is recorded */
  const write = async (command: string): Promise<number> => {
    const { revision } = JSON.parse(await etcdctl(server, root(`${command} -w json`))).header;
    await eventually(`revision ${revision} is recorded`, async () => (await lastRecorded(directory)) >= revision);
    return revision;
  };
  try {
    await write("put key/0 recorded");
    const lease = await grantLease(server);
    const revision = await write(`put leased-later value --lease ${lease}`);
    const later = [...queries, root(`lease timetolive ${lease} --keys`)];
    const middle = { revision, contents: await contentsOf(server, later) };
    await write("del --prefix key/");
    await write("put key/0 latest");
    return { snapshot, middle, latest: await contentsOf(server, later) };
  } finally {
    recorder.kill("SIGTERM");
    await recorder.end();
  }
}

const archive = join(import.meta.dirname, `testdata/release-${applianceVersion}.tar.gz`);
assert.ok(!existsSync(archive), `${archive} exists: the sample of a release is never replaced`);
const directory = mkdtempSync(join(tmpdir(), "etcd-format-"));
for (const ending of endings) {
  const flags = ["--data-dir", join(directory, ending), "--snapshot-count=20", "--enable-v2"];
  const server = await TestServer.start("appliance", flags);
  try {
    const queries = await fill(server);
    if (ending === "stopped") {
      const backups = await backUp(server, { directory: join(directory, "backups"), queries });
      writeFileSync(join(directory, "backups.json"), JSON.stringify(backups));
    }
    const contents = await contentsOf(server, [...queries, root("member list")]);
    writeFileSync(join(directory, `${ending}.json`), JSON.stringify(contents));
    if (ending === "killed") await server.kill();
  } finally {
    await server.stop();
  }
}
// The state files of the backup directory name endpoints of this machine. No restore depends on them.
const portable = ["--exclude=.etcd-backup-*", "--owner=0", "--group=0", "--numeric-owner"];
execFileSync("tar", ["--create", "--sparse", "--gzip", ...portable, "--file", archive, "--directory", directory, "."]);
rmSync(directory, { recursive: true });
