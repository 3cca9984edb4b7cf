// npm run upstream -- 3.5.37 3.6.18
//
// Builds upstream etcd, etcdctl and etcdutl of these versions with Go, once, and prints the path of each etcd, for
// ETCD_UPSTREAM of tests and benchmarks. ETCD_UPSTREAM_CACHE replaces the cache ~/.cache/etcd-appliance/upstream.
import { join } from "node:path";
import { buildUpstream } from "./upstream/build-upstream.ts";

const versions = process.argv.slice(2);
if (versions.length === 0) {
  console.error("No version given: expected versions, as in npm run upstream -- 3.5.37 3.6.18");
  process.exitCode = 2;
}
for (const version of versions) {
  try {
    console.log(join(buildUpstream(version), "etcd"));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
    break;
  }
}
