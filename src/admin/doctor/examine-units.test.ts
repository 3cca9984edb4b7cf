import assert from "node:assert/strict";
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { type System, system, withSystem } from "../system.ts";
import { examineEnablement, examineUnits } from "./examine-units.ts";

test("an operator's unit is reported if it hides a packaged one, unlike a copy or a mask", async (t) => {
  const root = await temporaryDirectory(t);
  const [packaged, own] = [join(root, "usr/lib/systemd/system"), join(root, "etc/systemd/system")];
  cpSync(new URL("../../../systemd", import.meta.url), packaged, { recursive: true });
  mkdirSync(own, { recursive: true });
  for (const name of ["etcd.service", "etcd-backup.timer", "etcd-backup-s3.service"]) {
    writeFileSync(join(own, name), "[Unit]\n");
  }
  cpSync(join(packaged, "etcd-backup.service"), join(own, "etcd-backup.service"));
  symlinkSync("/dev/null", join(own, "etcd@.service"));
  assert.deepEqual(
    (await examineUnits(root)).map(({ code, params }) => [code, params?.path]),
    [
      ["backup-unit-hidden", "/etc/systemd/system/etcd-backup.timer"],
      ["service-unit-hidden", "/etc/systemd/system/etcd.service"],
    ],
  );
});

test("a unit is reported if it runs and would not start after a reboot", async () => {
  const examine = async (active: string, file: string) => {
    const stdout = `ActiveState=${active}\nUnitFileState=${file}\n`;
    const capture = (async () => ({ exitCode: 0, stdout, stderr: "" })) as System["capture"];
    return (await withSystem({ ...system(), capture }, () => examineEnablement("etcd@a"))).map(({ remedy }) => remedy);
  };
  assert.deepEqual(await examine("active", "disabled"), ["run systemctl enable etcd@a"]);
  assert.equal((await examine("active", "enabled-runtime")).length, 1);
  assert.deepEqual([await examine("active", "enabled"), await examine("inactive", "disabled")], [[], []]);
});
