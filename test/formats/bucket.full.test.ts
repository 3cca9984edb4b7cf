// The bucket and the backup directory of release 1.0 are read and continued.
import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { buildRelease, lastFormat2Commit } from "../../scripts/upstream/build-release.ts";
import { findPoint } from "../../src/admin/restore/find-point.ts";
import { fetchClusterFile } from "../../src/admin/restore/prepare-machine.ts";
import { createBucketSite } from "../admin/backup/bucket-site.ts";
import { lastRecorded, startRecording } from "../admin/backup/recording.ts";
import { S3Server } from "../admin/backup/s3-server.ts";
import { startMachines } from "../admin/backup/start-machines.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { Conversation } from "../support/command.ts";

for (const isEncrypted of [false, true]) {
  test(`${isEncrypted ? "encrypted" : "plain"} copies of release 1.0 are restored and continued`, async (t) => {
    const etcdctl = join(dirname(await buildRelease(lastFormat2Commit)), "etcdctl");
    const [s3, { machines, place }] = [await S3Server.start(t), await startMachines(t, "m1")];
    const [m1, site] = [machines[0]!, await createBucketSite(t, { to: `http://${s3.host}/bucket`, isEncrypted })];
    const { to, credentialsFile, recipients } = site.copies;
    const flags = ["--copy-to", to, "--copy-credentials", credentialsFile, `--encrypt-to=${recipients.join()}`];
    const recordWithRelease = async (more: readonly string[], meanwhile: () => Promise<unknown>): Promise<void> => {
      const recorder = new Conversation(
        etcdctl,
        ["backup", "--follow", "--endpoints", m1.client, "--directory", place.path, ...more],
        {},
      );
      t.after(() => recorder.kill("SIGKILL"));
      await eventually("it records", async () => (await readdir(place.path)).some((name) => name.endsWith(".changes")));
      await meanwhile();
      recorder.kill("SIGTERM");
      await recorder.end(60_000);
    };
    const awaitCopy = (part: string) =>
      eventually(`${part} is copied`, async () => [...s3.objects.keys()].some((key) => key.includes(part)));
    let atMs = 0;
    await recordWithRelease([], async () => {
      for (const value of ["1", "2"]) {
        atMs = Date.now();
        await eventually("the clock has advanced", async () => Date.now() > atMs);
        const revision = await m1.put("a", value);
        await eventually("it is recorded", async () => (await lastRecorded(place.path)) === revision);
      }
    });
    // A recorder copies when it starts.
    await recordWithRelease(flags, () => awaitCopy(".db"));
    const local = { ...site.lookup, directory: place.path, isLocal: true };
    for (const [target, revision] of [
      [{ kind: "latest" }, 3],
      [{ kind: "time", atMs }, 2],
      [{ kind: "revision", revision: 2 }, 2],
    ] as const) {
      assert.deepEqual(
        [(await site.fetch(target)).revision, (await findPoint(local, target)).revision],
        [revision, revision],
      );
    }
    if (isEncrypted) assert.equal((await fetchClusterFile(site.lookup)).members[0]!.name, "m1");

    const recording = startRecording(t, { directory: place.path, endpoint: m1.client });
    await recording.until(await m1.put("b", "3")).then(recording.stop);
    await awaitCopy(".r4.changes").then(startRecording(t, { directory: place.path, endpoint: m1.client, flags }).stop);
    await m1.put("a", "lost");
    const { exit, stderr } = await m1.restore("--latest", "--directory", (await site.fetch()).directory);
    assert.equal(exit, 0, stderr);
    assert.deepEqual([(await m1.content()).keys, site.warnings], [["a=2 (2)", "b=3 (1)"], []]);
  });
}
