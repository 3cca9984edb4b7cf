// What `etcdctl console` tells of its machine: backups, and writers from audit logs. It starts without the cluster,
// too.
import assert from "node:assert/strict";
import { chmod, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { ConsoleBackups, ConsoleHost, ConsoleWriters } from "../../../src/console/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { base64, startConsole } from "./console-program.ts";

test("backups and writers are shown, and a browser opens, while no member responds", async (t) => {
  const directory = await temporaryDirectory(t);
  const backups = ["etcd-2030-06-15T021503Z-r48211.db", "etcd-2030-06-16T021503Z-r48300.db"];
  for (const name of [...backups, "etcd.db.part"]) await writeFile(join(directory, name), "12345");
  const log = join(directory, ".audit");
  const [time, remote] = ["2030-06-15T02:00:00.000Z", "10.0.0.7:40122"];
  const line = { time, remote, user: "ann", method: "/etcdserverpb.KV/Put", outcome: "OK" };
  await writeFile(log, `not JSON\n${JSON.stringify({ ...line, revision: 812, wrote: true })}\n`);
  const opened = join(directory, ".opened");
  await writeFile(join(directory, "xdg-open"), `#!/bin/sh\necho "$1" > ${opened}\n`);
  await chmod(join(directory, "xdg-open"), 0o755);

  const endpoint = await freeAddress();
  const { page, interrupt } = await startConsole(
    ["--endpoints", endpoint, "--backup", directory, "--audit-log", log, "--open"],
    { env: { PATH: `${directory}:${process.env.PATH}` } },
  );
  t.after(interrupt);
  const link = await eventually("the browser is asked", () =>
    readFile(opened, "utf8").then(
      (text) => text.trim() || undefined,
      () => undefined,
    ),
  );
  // The password is in a private file, and not on the browser's command line.
  const file = fileURLToPath(link);
  assert.equal((await stat(dirname(file))).mode & 0o777, 0o700);
  assert.ok((await readFile(file, "utf8")).includes(page.url));
  await page.enter();
  assert.deepEqual((await page.json<ConsoleHost>("api/host")).unanswered, {});
  const shown = await page.json<ConsoleBackups>("api/backups");
  assert.deepEqual(
    shown.backups.filter(({ name }) => name !== "xdg-open"),
    [
      { name: backups[1], takenAt: "2030-06-16T02:15:03.000Z", bytes: 5, verification: "damaged", revision: "48300" },
      { name: backups[0], takenAt: "2030-06-15T02:15:03.000Z", bytes: 5, verification: "damaged", revision: "48211" },
    ],
  );
  const changes = ["812", "813"].map((revision) => ({ revision, type: "PUT" }));
  const { writers } = await page.json<ConsoleWriters>("api/writers", { body: { changes } });
  assert.deepEqual(writers, { "812": { user: "ann", remote, time } });
  assert.equal((await page.request("api/writers", { body: { changes: 1 } })).status, 400);
  const { status, body } = await page.request("../v3/kv/range", { body: { key: base64("a") } });
  assert.equal(status, 503);
  assert.match(JSON.parse(body).message, new RegExp(`^cannot reach ${endpoint}: .*refused`));
  await interrupt();
  await assert.rejects(stat(dirname(file)), { code: "ENOENT" });
});
