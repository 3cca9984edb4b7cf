import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { explainStart } from "./service.ts";
import { findUnitName, listInstanceVariables } from "./unit-name.ts";
import { withWaitNotes } from "./waiting.ts";

test("a settings file belongs to the unit that reads it", () => {
  assert.equal(findUnitName("/etc/etcd/etcd.conf"), "etcd");
  assert.equal(findUnitName("/etc/default/etcd"), "etcd");
  assert.equal(findUnitName("/etc/etcd/m1.conf"), "etcd@m1");
  assert.equal(findUnitName("/etc/etcd/m1.yaml"), undefined);
  assert.equal(findUnitName("/srv/m1.conf"), undefined);
});

test("an instance has a name and a data directory even if its file sets neither", () => {
  assert.deepEqual(listInstanceVariables("/etc/etcd/m1.conf"), { ETCD_NAME: "m1", ETCD_DATA_DIR: "/var/lib/etcd/m1" });
  for (const file of ["/etc/etcd/etcd.conf", "/srv/m1.conf"]) assert.deepEqual(listInstanceVariables(file), {});
});

test("a start that takes long reports the unit's status line", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "etcd-systemctl-"));
  const { PATH } = process.env;
  t.after(() => rm(directory, { recursive: true }).finally(() => Object.assign(process.env, { PATH })));
  await writeFile(join(directory, "systemctl"), '#!/bin/sh\necho "$4 needs m2"\n', { mode: 0o755 });
  process.env.PATH = directory;
  const { promise, resolve } = Promise.withResolvers<string>();
  const print = (line: string) => line.includes(":") && resolve(line);
  const line = await withWaitNotes(print, () => explainStart("etcd@m1", promise));
  assert.equal(line, "waiting for etcd@m1 to be ready: etcd@m1 needs m2");
});
