import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { resolveSettings } from "../../platform/config/index.ts";
import { findNearby, findOtherMember } from "./other-member.ts";

// A relative data directory is looked for here too, and `npm start` leaves one in the repository's root.
process.chdir(import.meta.dirname);

/** The report for a start with these settings when only `full` holds a member. */
async function describe(
  given: (dirs: { full: string; empty: string }) => {
    argv?: string[];
    env?: Record<string, string>;
    file?: string;
    unitFile?: string;
  },
): Promise<string | undefined> {
  const directory = await mkdtemp(join(tmpdir(), "other-member-"));
  try {
    const dirs = { full: join(directory, "full"), empty: join(directory, "empty") };
    await mkdir(join(dirs.full, "member", "store"), { recursive: true });
    await mkdir(join(dirs.full, "member", "snap"));
    await mkdir(join(directory, "pg1.etcd", "member", "store"), { recursive: true });
    const { argv = [], env = {}, file, unitFile } = given(dirs);
    const resolution = await resolveSettings({
      argv: [...(file === undefined ? [] : ["--config-file=f"]), ...argv],
      env,
      readFile: async () => Buffer.from(file ?? ""),
    });
    assert.ok(resolution.kind === "run");
    const unitFiles = unitFile === undefined ? [] : [{ path: "/etc/etcd/etcd.conf", text: unitFile }];
    return (await findOtherMember(resolution, unitFiles, [".", directory]))?.evidence.replaceAll(directory, "");
  } finally {
    await rm(directory, { recursive: true });
  }
}

test("no member is created while another setting names a directory with one", async () => {
  const inFile = await describe(({ full, empty }) => ({ env: { ETCD_DATA_DIR: full }, file: `data-dir: ${empty}` }));
  assert.equal(inFile, "/full (from environment ETCD_DATA_DIR) holds one");
  const byFlag = await describe(({ full, empty }) => ({ argv: [`--data-dir=${empty}`], file: `data-dir: ${full}` }));
  assert.equal(byFlag, "/full (from file f:1 (data-dir)) holds one");
});

test("a directory is also found in quotes, and in a line that systemd ignores", async () => {
  const exported = await describe(({ full, empty }) => ({
    env: { ETCD_DATA_DIR: empty },
    unitFile: `export ETCD_DATA_DIR=${full}`,
  }));
  assert.match(exported ?? "", /^\/full \(from file .*etcd.conf:1 /);
  const quoted = await describe(({ full }) => ({ env: { ETCD_DATA_DIR: `"${full}"` } }));
  assert.match(quoted ?? "", /^\/full \(from environment ETCD_DATA_DIR\) holds one$/);
});

test("one directory in several places is fine, and so is an empty one", async () => {
  assert.equal(
    await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, file: `data-dir: ${empty}/` })),
    undefined,
  );
  assert.equal(await describe(({ empty }) => ({ argv: [`--data-dir=${empty}`] })), undefined);
});

test("a default or relative directory is also looked for in the working directory of a former unit", async () => {
  const named = await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, unitFile: "ETCD_NAME=pg1" }));
  assert.match(named ?? "", /^\/pg1.etcd /);
  const byUnit = await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty, ETCD_NAME: "pg1" }, unitFile: "" }));
  assert.match(byUnit ?? "", /^\/pg1.etcd /);
  const relative = await describe(() => ({ env: { ETCD_DATA_DIR: "full" }, unitFile: "ETCD_DATA_DIR=full" }));
  assert.match(relative ?? "", /^\/full /);
});

test("no member is created while a file of variables has YAML that etcd does not get", async () => {
  const unitFile = "# pg\nname: m1\ninitial-cluster: m1=http://localhost:2380\n";
  assert.match((await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, unitFile }))) ?? "", /has YAML/);
  assert.equal(await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, unitFile, file: unitFile })), undefined);
  const withNote = "Note: ask first\nETCD_NAME=m1\n";
  assert.equal(await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, unitFile: withNote })), undefined);
});

test("a member is created if the file has only comments, or upstream's default directory holds no member", async () => {
  for (const unitFile of ["# name: m1\n#ETCD_NAME=m1\n", "ETCD_NAME=new\n"]) {
    assert.equal(await describe(({ empty }) => ({ env: { ETCD_DATA_DIR: empty }, unitFile })), undefined);
  }
});

test("no cluster is created below a member, but a member may join from there", async () => {
  assert.equal(await describe(({ full }) => ({ argv: [`--data-dir=${full}/a/b`] })), "/full holds one");
  const argv = (full: string) => [`--data-dir=${full}/a`, "--initial-cluster-state=existing"];
  assert.equal(await describe(({ full }) => ({ argv: argv(full) })), undefined);
});

test("upstream's data is found inside a new member's directory, and beside the default one", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "other-member-"));
  t.after(() => rm(directory, { recursive: true }));
  const find = (name: string, isDefault: boolean) => findNearby(join(directory, name), { isDefault });
  await mkdir(join(directory, "instance/member/store/1"), { recursive: true });
  assert.equal(await find("default", true), undefined);
  await mkdir(join(directory, "old/member/snap/db"), { recursive: true });
  assert.deepEqual([await find("default", true), await find("", false)], Array(2).fill(join(directory, "old")));
  assert.deepEqual([await find("chosen", false), await find("instance", true)], [undefined, undefined]);

  await mkdir(join(directory, "old/default/member/store/1"), { recursive: true });
  assert.deepEqual(
    [await find("old/default", true), await find("old/default", false)],
    [join(directory, "old"), undefined],
  );
  await mkdir(join(directory, "old/default/member.official-1"));
  assert.equal(await find("old/default", true), undefined);
});
