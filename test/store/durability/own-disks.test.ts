// A member whose directories are mount points or links goes through every operation that replaces its data.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import { clearMember, hasMemberData } from "../../../src/store/datadir/index.ts";
import { etcdutlOutput, sameMember, startOn } from "../../bin/etcdutl/etcdutl.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

type Kind = "link" | "mount point";

async function etcdctl(...args: readonly string[]): Promise<string> {
  const [program, ...first] = ownCommand("etcdctl");
  const { exit, stdout, stderr } = await runCommand(program, [...first, ...args]);
  assert.equal(exit, 0, stderr);
  return stdout;
}

/** A fresh ext4 volume, or a tmpfs on a machine without loop devices. */
function mountVolume(image: string, path: string): boolean {
  const succeeds = (program: string, ...args: string[]): boolean => spawnSync(program, args).status === 0;
  const isExt4 = succeeds("mkfs.ext4", "-q", image, "1G") && succeeds("mount", "-o", "loop", image, path);
  return isExt4 || succeeds("mount", "-t", "tmpfs", "-o", "mode=700", "none", path);
}

/** @returns false without the permission to mount */
async function addDisk(t: TestContext, { kind, path }: { readonly kind: Kind; readonly path: string }) {
  mkdirSync(kind === "link" ? dirname(path) : path, { recursive: true });
  if (kind === "link") symlinkSync(await temporaryDirectory(t), path);
  else if (!mountVolume(join(await temporaryDirectory(t), "image"), path)) return false;
  else t.after(() => void spawnSync("umount", ["--lazy", path]));
  mkdirSync(join(path, "lost+found"), { mode: 0, recursive: true });
  return true;
}

const all = ["data", "data/member", "data/member/wal", "data/member/snap", "data/member/store"];
const layouts: readonly (readonly string[])[] = byTier({
  gate: [all],
  full: [all, ["data", "wal"], ["data/member"], ["data/member/wal"], ["data/member/store"]],
});

for (const kind of ["link", "mount point"] as const) {
  for (const names of layouts) {
    test(`data stays on its disks with a ${kind} at ${names.join(", ")}`, async (t) => {
      const root = await temporaryDirectory(t);
      const disks = names.map((name) => join(root, name));
      for (const path of disks) if (!(await addDisk(t, { kind, path }))) return t.skip("mounting needs root");
      const identify = (): unknown => disks.map((path) => [lstatSync(path).dev, lstatSync(path).ino]);
      const before = identify();
      const [dataDir, snapshot, conf] = [join(root, "data"), join(root, "s.db"), join(root, "m.conf")];
      const location = { dataDir, walDir: names.includes("wal") ? join(root, "wal/") : "" };
      const flags = ["--wal-dir", location.walDir];
      /** Starts the member, expects a value, and overwrites it. */
      const serves = async (value: string, ...more: readonly string[]): Promise<void> => {
        const { server } = await startOn(t, "appliance", dataDir, [...flags, ...more]);
        const at = `--endpoints=${server.endpoint}`;
        const output = await etcdctl(at, "put", "k", value === "" ? "saved" : "later", "--prev-kv");
        assert.equal(output, value === "" ? "OK\n" : `OK\nk\n${value}\n`);
        if (value === "") await etcdctl(at, "snapshot", "save", snapshot);
        await server.stop();
        assert.deepEqual(identify(), before);
      };
      const clear = async (): Promise<void> => {
        await clearMember(location, new Date());
        assert.equal(await hasMemberData(location), false);
      };

      assert.equal(await hasMemberData(location), false);
      await serves("");
      writeFileSync(join(dataDir, "member/store/IN-USE"), "damaged");
      await serves("saved");

      writeFileSync(conf, `ETCD_NAME=default\nETCD_DATA_DIR=${dataDir}\nETCD_WAL_DIR=${location.walDir}\n`);
      await etcdctl("restore", snapshot, "--file", conf, "--yes");
      await serves("saved");

      await etcdutlOutput("export", dataDir, ...flags, "--data-dir", join(root, "upstream"));
      await clear();
      for (const part of ["wal", "snap"]) {
        const from = join(root, "upstream/member", part);
        const to = (part === "wal" && location.walDir) || join(dataDir, "member", part);
        for (const name of readdirSync(from)) cpSync(join(from, name), join(to, name));
      }
      if (kind === "link") await etcdutlOutput("import", dataDir, ...flags, "--in-place");
      await serves("later", ...(kind === "link" ? [] : ["--import-upstream-data"]));

      await clear();
      await serves("");

      for (const name of names) await addDisk(t, { kind, path: join(root, "new", name) });
      const fresh = ["--wal-dir", location.walDir && join(root, "new/wal"), "--data-dir", join(root, "new/data")];
      await etcdutlOutput("snapshot", "restore", snapshot, ...sameMember, ...fresh);
      await serves("saved", ...fresh);
    });
  }
}
