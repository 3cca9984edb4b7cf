import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { AdminError } from "../error.ts";
import { examineHost } from "./examine-host.ts";

test("the status line is repeated unless it is that of a healthy member or proxy", async (t) => {
  process.env.PATH = await temporaryDirectory(t);
  await writeFile(join(process.env.PATH, "systemctl"), '#!/bin/sh\necho "StatusText=$STATUS"', { mode: 0o755 });
  const host = { file: "/etc/etcd/a.conf", env: {}, settings: new AdminError("invalid") };
  const facts = { now: new Date(), servers: [], members: undefined, alarms: undefined, hashes: undefined };
  const healthy = ["follower, leader m2, revision 5, db 0.1 MiB", "proxy to 2 of 2 members: m1, m2"];
  for (const status of [...healthy, "proxy to 1 of 2 members: m1", "no leader, waiting for a quorum: needs m2"]) {
    process.env.STATUS = status;
    const found = (await examineHost(host, { facts, remote: [] })).find(({ code }) => code === "service-status");
    assert.deepEqual(found?.params, healthy.includes(status) ? undefined : { unit: "etcd@a", status });
  }
});
