import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Writers } from "./writers.ts";

const line = (fields: Readonly<Record<string, unknown>>): string =>
  JSON.stringify({ time: "now", remote: "r", outcome: "OK", ...fields });

test("the writer of a revision is found among other lines with the same revision", () => {
  const changes = [
    { revision: 5, type: "PUT" },
    { revision: 6, type: "DELETE" },
    { revision: 7, type: "DELETE" },
  ] as const;
  const writers = new Writers(changes);
  const revoke = "/etcdserverpb.Lease/LeaseRevoke";
  for (const text of [
    line({ user: "reader", method: "/etcdserverpb.KV/Range", revision: 5 }),
    line({ user: "refused", method: "/etcdserverpb.KV/Put", revision: 5, outcome: "Unknown" }),
    line({ user: "ann", method: "/etcdserverpb.KV/Put", revision: 5, wrote: true }),
    line({ user: "late", method: revoke, revision: 6 }),
    line({ user: "bob", method: "/etcdserverpb.KV/DeleteRange", revision: 6, wrote: true }),
    line({ user: "eve", method: revoke, revision: 7 }),
    line({ user: "late", method: revoke, revision: 7 }),
    line({ user: "other", method: "/etcdserverpb.KV/Put", revision: 8, wrote: true }),
    '{"revision":5, and no JSON',
    "",
  ]) {
    writers.read(text);
  }
  assert.deepEqual(
    changes.map((change) => writers.of(change)?.user),
    ["ann", "bob", "eve"],
  );
  assert.equal(writers.of({ revision: 9, type: "PUT" }), undefined);
});

test("a file is split at line feeds only, and writes count whatever the outcome", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "etcd-history-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "audit.log");
  const lines = [
    line({ user: "ann", keys: [{ key: "a\u2028b" }], revision: 2, wrote: true }),
    line({ user: "bob", outcome: "Canceled", revision: 3, wrote: true }),
    line({ user: "cay", method: "/v3lockpb.Lock/Lock", revision: 9, wrote: false, created: [4] }),
    line({ user: "dan", method: "/v3lockpb.Lock/Unlock", revision: 5, wrote: false }),
  ];
  await writeFile(path, lines.join("\n"));
  const changes = [2, 3, 4, 5].map((revision) => ({ revision, type: revision === 5 ? "DELETE" : "PUT" }) as const);
  const writers = new Writers(changes);
  await writers.readFile(path);
  assert.deepEqual(
    changes.map((change) => writers.of(change)?.user),
    ["ann", "bob", "cay", undefined],
  );
});
