import assert from "node:assert/strict";
import { test } from "node:test";
import { bitnamiDataDir, findDataDirOverride } from "./bitnami-data-dir.ts";

const given = "/my data/etcd";

function find(withData: readonly string[], volumes: readonly string[]) {
  const mountInfo = ["/", ...volumes].map((point) => `1 0 8:1 / ${point} rw - ext4 /dev/sda rw\n`).join("");
  return findDataDirOverride(given, { mountInfo, hasData: async (directory) => withData.includes(directory) });
}

test("ETCD_DATA_DIR is overridden only if the data or the only volume is at Bitnami's path", async () => {
  assert.match((await find([bitnamiDataDir], ["/my\\040data"]))!, /^the data is in/);
  assert.match((await find([], ["/bitnami/etcd", "/my"]))!, /^only .* is on a volume$/);
  assert.equal(await find([given, bitnamiDataDir], ["/bitnami"]), undefined);
  assert.equal(await find([], ["/bitnami/etcd", "/my\\040data"]), undefined);
  assert.equal(await find([], []), undefined);
});
