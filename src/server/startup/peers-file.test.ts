import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../../test/support/cluster/eventually.ts";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { readRecordedMembers } from "../../store/datadir/layout/index.ts";
import type { Member } from "../core/index.ts";
import { maintainPeersFile, readPeersFile } from "./peers-file.ts";

const knownPeerUrls = ["http://b:1"];

test("the peers file has the URLs of the other members, and shows whether the token has changed", async (t) => {
  const settings = { dataDir: join(await temporaryDirectory(t), "data"), initialClusterToken: "x\nhttp://c:1" };
  const members = [
    { id: 1n, name: "a", peerUrls: ["http://a:1"], clientUrls: ["http://a:2"], isLearner: false },
    { id: 2n, name: "", peerUrls: knownPeerUrls, clientUrls: [], isLearner: true },
  ];
  const list = async () => members;
  const member = { id: 1n, members: { list } } as unknown as Member;
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  maintainPeersFile(settings, { member, clock: new ManualClock(), logger });
  await eventually("the file is written", async () => existsSync(`${settings.dataDir}.peers`));
  assert.deepEqual(await readPeersFile(settings), { knownPeerUrls, isTokenChanged: false });
  assert.deepEqual(await readRecordedMembers(settings.dataDir), members);
  assert.deepEqual(await readPeersFile({ ...settings, initialClusterToken: "x" }), {
    knownPeerUrls,
    isTokenChanged: true,
  });
});

test("a peers file of an earlier release says nothing about the token", async (t) => {
  const dataDir = join(await temporaryDirectory(t), "data");
  await writeFile(`${dataDir}.peers`, "http://b:1\n");
  assert.equal(await readRecordedMembers(dataDir), undefined);
  assert.deepEqual(await readPeersFile({ dataDir, initialClusterToken: "x" }), {
    knownPeerUrls,
    isTokenChanged: undefined,
  });
});

test("a peers file that cannot be written causes one warning for each cause", async (t) => {
  const parent = join(await temporaryDirectory(t), "missing");
  const member = { id: 1n, members: { list: async () => [{ id: 2n, peerUrls: knownPeerUrls }] } } as unknown as Member;
  const logger = { debug() {}, info() {}, warn: t.mock.fn(), error() {} };
  const settings = { dataDir: join(parent, "data"), initialClusterToken: "x" };
  const save = maintainPeersFile(settings, { member, clock: new ManualClock(), logger });
  for (const warnings of [1, 2]) {
    await save();
    await save();
    assert.equal(logger.warn.mock.callCount(), warnings);
    await writeFile(parent, "");
  }
});
