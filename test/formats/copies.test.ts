// Every later release reads the copies in a bucket, and the CA's file. record-copies.ts adds the sample of a release.
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseCaState } from "../../src/admin/certs/ca-state.ts";
import { findPoint } from "../../src/admin/restore/find-point.ts";
import { fetchClusterFile } from "../../src/admin/restore/prepare-machine.ts";
import { memberTools, readPoint } from "../../src/store/datadir/index.ts";
import { createBucketSite } from "../admin/backup/bucket-site.ts";
import { S3Server } from "../admin/backup/s3-server.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { copyArchives, unpack } from "./samples.ts";

const tools = memberTools({ stderr: { isTerminal: false, write() {} } });

for (const archive of copyArchives) {
  for (const source of ["backups", "plain", "encrypted"]) {
    test(`${archive}: every revision and time is restored from the source "${source}"`, async (t) => {
      const [sample, s3] = [await unpack(t, archive), await S3Server.start(t)];
      const bucket = join(sample, "bucket");
      for (const key of globSync("*/*", { cwd: bucket })) s3.objects.set(key, readFileSync(join(bucket, key)));
      const site = await createBucketSite(t, { to: `http://${s3.host}/bucket/${source}`, isEncrypted: false });
      const isLocal = source === "backups";
      const lookup = { ...site.lookup, identityFile: join(sample, "backup.key"), isLocal };
      const atMs = Number(readFileSync(join(sample, "time-of-revision-3"), "utf8"));
      const points = [
        [{ kind: "latest" }, "of revision 4"],
        [{ kind: "time", atMs }, "of revision 3"],
        [{ kind: "revision", revision: 2 }, "0"],
      ] as const;
      for (const [target, value] of points) {
        const directory = isLocal ? join(sample, source) : await temporaryDirectory(t);
        const { point } = await findPoint({ ...lookup, directory }, target);
        const kvs = await readPoint({ point, key: "a", end: "", scratch: join(sample, "scratch") }, tools);
        assert.equal(String(kvs[0]!.value), value);
      }
      assert.deepEqual(site.warnings, []);
      if (source !== "encrypted") return;
      const { members, caState } = await fetchClusterFile(lookup);
      assert.deepEqual([members[0]!.name, caState !== undefined], ["m1", true]);
    });
  }

  test(`${archive}: the CA's file keeps its certificates and revocations`, async (t) => {
    const { issued } = parseCaState(readFileSync(join(await unpack(t, archive), "authority.json"), "utf8"));
    const isRevoked = (wanted: string) => issued.find(({ name }) => name === wanted)!.revokedAt !== undefined;
    assert.deepEqual(["m1", "ann", "bob"].map(isRevoked), [false, false, true]);
  });
}
