import assert from "node:assert/strict";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { hostDisk } from "../../../platform/host/index.ts";
import { memberPaths, recoveryMarkerPath } from "../layout/index.ts";
import { claimRecovery, endRecovery } from "./recovery.ts";
import { StateRecord } from "./state-record.ts";

const end = { lastTerm: 4, lastIndex: 20 };
const later = { lastTerm: 5, lastIndex: 21 };

async function setUp(t: TestContext, text?: string) {
  const dataDir = await mkdtemp(join(tmpdir(), "recovery-marker-"));
  t.after(() => rm(dataDir, { recursive: true }));
  await mkdir(join(dataDir, "member"));
  const clock = new ManualClock();
  await writeFile(recoveryMarkerPath(dataDir), text ?? JSON.stringify({ ...end, expiresAtMs: clock.wallMs() + 1_000 }));
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const place = { clock, logger, disk: hostDisk(), dirs: memberPaths(dataDir) };
  const load = async () => {
    const record = new StateRecord(place);
    await record.load();
    return { ...place, record };
  };
  const start = () => ({
    claim: async (log: typeof end) => claimRecovery(log, await load()),
    finish: async () => endRecovery(await load()),
  });
  return { clock, start, files: () => readdir(join(dataDir, "member")) };
}

test("a marker forces one start", async (t) => {
  const { start, files } = await setUp(t);
  assert.equal(await start().claim(end), true);
  await start().finish();
  assert.equal(await start().claim(end), false);
  assert.deepEqual(await files(), []);
});

test("a start that crashed is repeated, and at any later time once it has changed the log", async (t) => {
  const { start, clock } = await setUp(t);
  assert.equal(await start().claim(end), true);
  assert.equal(await start().claim(end), true);
  await clock.advance(2_000);
  assert.equal(await start().claim(later), true);
});

test("a marker is deleted if the log has grown, if it has expired, or if it is damaged", async (t) => {
  const [grown, expired, crashed, damaged] = [await setUp(t), await setUp(t), await setUp(t), await setUp(t, "{")];
  assert.equal(await grown.start().claim(later), false);
  await crashed.start().claim(end);
  for (const { clock } of [expired, crashed]) await clock.advance(1_001);
  for (const { start } of [expired, crashed, damaged]) assert.equal(await start().claim(end), false);
  for (const { files } of [grown, expired, crashed, damaged]) assert.deepEqual(await files(), []);
});
