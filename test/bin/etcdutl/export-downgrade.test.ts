// Upstream does not start on data with a downgrade to another version than its own, so an export must not leave one.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import { downgradeFor } from "../../support/cluster/versions.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { etcdutlOutput } from "./etcdutl.ts";

const cases = [
  { minor: 6, flags: [], isKept: true },
  { minor: 6, flags: ["--target-version", "3.5"], isKept: false },
  { minor: 4, flags: [], isKept: false },
];

for (const { minor, flags, isKept } of cases) {
  test(`${["export", ...flags].join(" ")} ${isKept ? "keeps" : "omits"} a downgrade to 3.${minor}`, async (t) => {
    const exported = join(await temporaryDirectory(t), "exported");
    await Cluster.with({ members: [{ kind: "appliance" }] }, async (cluster) => {
      await downgradeFor(cluster, minor);
      const member = cluster.members[0]!;
      await member.stop();
      await etcdutlOutput("export", member.dataDir, "--data-dir", exported, ...flags);
    });
    const store = await readFile(join(exported, "member/snap/db"));
    assert.equal(store.includes('"enabled":true'), isKept);
  });
}
