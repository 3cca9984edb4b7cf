// `node test/formats/markers/record.ts` writes bases-1.4.0.tar.gz with release 1.4: the data directories from which
// table.ts derives its rows. `Base` in build-row.ts describes them.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { buildRelease } from "../../../scripts/upstream/build-release.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { appendGarbage, archive, recordedCommit } from "./build-row.ts";
import { SampleMember } from "./sample-member.ts";

assert.ok(!existsSync(archive), `${archive} exists: the sample of a release is never replaced`);
const program = await buildRelease(recordedCommit);

function put(member: SampleMember, key: string, value = `value of ${key}`): Promise<unknown> {
  return member.request("/v3/kv/put", { key: btoa(key), value: btoa(value) });
}

test("the bases are recorded", async (t) => {
  const directory = await temporaryDirectory(t);
  const launch = async (base: string, { name = "m1", names = ["m1"], flags = [] as string[] } = {}) => {
    const place = { directory, dataDir: join(directory, base), endpoint: await freeAddress() };
    const member = new SampleMember([program], { ...place, name, names, flags });
    t.after(() => member.kill());
    return member;
  };
  const start = async (...args: Parameters<typeof launch>): Promise<SampleMember> => {
    const member = await launch(...args);
    await eventually("it serves", () => member.request("/v3/kv/range", { key: btoa("a") }));
    return member;
  };
  const copy = (from: string, to: string) => execFileSync("cp", ["--archive", from, to], { cwd: directory });

  const old = await start("old");
  for (const key of ["a", "old"]) await put(old, key);
  await old.stop();

  copy("old", "new");
  const next = await start("new");
  await next.request("/v3/kv/deleterange", { key: btoa("old") });
  await put(next, "new");
  // This seals the segment, so a start does not read its values.
  await next.request("/v3/maintenance/defragment", {});
  await next.stop();

  copy("new", "rebuilt");
  appendGarbage(join(directory, "rebuilt/member/wal"));
  const refused = await launch("rebuilt");
  await refused.exited;
  writeFileSync(/touch ([^ ;"]+)/.exec(refused.log.text)![1]!, "");
  await (await start("rebuilt")).stop();

  copy("old", "full");
  const full = await start("full", { flags: ["--quota-backend-bytes=100000", "--auto-disarm-quota-alarm"] });
  await assert.rejects(async () => {
    for (let count = 0; count < 100; count++) await put(full, "large", "x".repeat(10_000));
  }, /database space exceeded/);
  await eventually(
    "the alarm is raised",
    async () => "alarms" in (await full.request<object>("/v3/maintenance/alarm", {})),
  );
  await full.stop();

  const names = ["m1", "m2", "m3"];
  const three = await Promise.all(names.map((name) => start(name === "m1" ? "three" : name, { name, names })));
  for (const key of ["a", "old"]) await put(three[0]!, key);
  for (const member of three.toReversed()) await member.stop();

  // REPAIRS has a wall time, so the rows write it.
  const portable = [
    "--sparse",
    "--exclude=*.damaged",
    "--exclude=REPAIRS",
    "--owner=0",
    "--group=0",
    "--numeric-owner",
  ];
  const bases = ["old", "new", "rebuilt", "full", "three"];
  execFileSync("tar", ["--create", "--gzip", ...portable, "--file", archive, "--directory", directory, ...bases]);
});
