// Backups on the filesystem of the member's data.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { listBackups } from "../../../src/admin/backup/backup-directory.ts";
import { mayMount, SmallDisk } from "../../store/durability/small-disk.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { BackupPlace } from "./etcdctl-backup.ts";
import { startRecording } from "./recording.ts";
import { startMember } from "./start-member.ts";

test("backups and the recorder leave the member its space, and old backups give way if that helps", async (t) => {
  if (!mayMount()) return skipOutsideCi(t, "mounting a small file system needs root");
  const directory = await temporaryDirectory(t);
  // A backup needs 128 MiB, the recorder 64 MiB, and the member 512 MiB.
  const disk = new SmallDisk(join(directory, "small"), 650 << 20);
  try {
    const place = (await BackupPlace.make(t)).at(join(disk.path, "backups"));
    const { server } = await startMember(t);
    const run = (dataDir = disk.path) => place.run(server.endpoint, ["--keep-at-least=1"], { ETCD_DATA_DIR: dataDir });
    const allocate = (path: string, mebibytes: number) => execFileSync("fallocate", ["-l", `${mebibytes}M`, path]);
    const listYears = async () =>
      (await listBackups(place.path)).map(({ name }) => name.slice(5, 9)).filter((year) => year < "2024");
    await mkdir(place.path);
    for (const year of [2020, 2021, 2022]) allocate(join(place.path, `etcd-${year}-01-01T000000Z-r1.db`), 4);
    const other = join(disk.path, "other");
    allocate(other, 70);
    assert.match((await run()).stderr, /need 1\d\d MB, and 5\d\d MB stay free for the member/);
    assert.deepEqual(await listYears(), ["2022", "2021", "2020"]);

    const memberFile = join(directory, "m.conf");
    await writeFile(memberFile, `ETCD_DATA_DIR=${disk.path}\n`);
    const withDefaultUrl = await place.run(server.endpoint, ["--member-file", memberFile]);
    assert.match(withDefaultUrl.stderr, /stay free for the member/);

    await writeFile(
      memberFile,
      `ETCD_DATA_DIR=${disk.path}\nETCD_ADVERTISE_CLIENT_URLS=http://${server.endpoint.replace("http://", "")}\n`,
    );
    const recording = startRecording(t, { directory: place.path, flags: ["--member-file", memberFile] });
    const isPaused = async () => /the changes need .* stay free for the member/.test(recording.stderrText);
    await eventually("the recorder pauses", isPaused, { withinMs: 100_000 });
    await rm(other);
    await recording.begun();
    await recording.stop();

    assert.match((await run()).stderr, /removed etcd-2020.* as the member needs the disk space/);
    assert.deepEqual(await listYears(), ["2022", "2021"]);
    allocate(other, 70);
    assert.equal((await run(directory)).exit, 0, "a member on another filesystem needs nothing");
  } finally {
    disk.remove();
  }
});
