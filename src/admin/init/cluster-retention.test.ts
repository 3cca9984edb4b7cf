import assert from "node:assert/strict";
import { test } from "node:test";
import { chooseRetention } from "./cluster-retention.ts";

const off = { mode: "periodic", retention: "0" } as const;
const day = { mode: "periodic", retention: "24h0m0s" } as const;
const revisions = { mode: "revision", retention: "1000" } as const;

test("a joining member gets the retention on which the members agree", () => {
  assert.deepEqual(chooseRetention([day, day]), { ETCD_AUTO_COMPACTION_RETENTION: "24h0m0s" });
  assert.deepEqual(chooseRetention([revisions]), {
    ETCD_AUTO_COMPACTION_MODE: "revision",
    ETCD_AUTO_COMPACTION_RETENTION: "1000",
  });
});

test("it gets none if they have none, disagree, or report nothing", () => {
  for (const reported of [[], [off, off], [day, off], [off, day], [day, revisions]]) {
    assert.deepEqual(chooseRetention(reported), {});
  }
});
