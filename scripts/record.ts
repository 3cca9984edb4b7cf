// npm run record [-- <directory>]
//
// Records the transcripts of upstream etcd that tests compare with. With a directory, they are written below it and not
// into the repository. 3.4.23 is Debian's; others are built if they are not in the cache.
import { spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import { inventoryVersions } from "../test/conformance/inventory/lines.ts";
import { buildUpstream } from "./upstream/build-upstream.ts";

const root = join(import.meta.dirname, "..");
const target = resolve(process.argv[2] ?? root);

// One process for each version, as the test support reads ETCD_UPSTREAM when it is loaded.
for (const version of inventoryVersions) {
  const etcd = version.startsWith("3.4.") ? "/usr/bin/etcd" : join(buildUpstream(version), "etcd");
  const args = [join(root, "test/recordings/record-version.ts"), version, target];
  const env = { ...process.env, ETCD_UPSTREAM: etcd };
  const { status } = spawnSync(process.execPath, args, { env, stdio: "inherit" });
  if (status !== 0) process.exit(1);
}
