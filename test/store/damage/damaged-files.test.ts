// Goal: whichever file of its data directory is damaged, a member returns the right data or an error, or does not
// start. Method: one directory is copied and damaged many times, and all reads are compared with an intact copy.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Random } from "../../../src/platform/base/index.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { byTier, testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { fastDataParent } from "../../support/etcd-process.ts";
import { MemberProcess } from "../durability/member-process.ts";
import { type DamageKind, damage, damageKinds } from "./damages.ts";
import {
  type FileKind,
  fileKinds,
  memberFlags,
  type PreparedDirectory,
  prepareDirectory,
} from "./prepared-directory.ts";
import { reads } from "./reads.ts";

type Outcome = "all data" | "repaired" | "some errors" | "no start";

const rounds = byTier({ gate: 1, full: 1, explore: 2 });
const cases = byTier<readonly (readonly [FileKind, DamageKind])[]>({
  gate: [
    ["a sealed segment", "a flipped bit"],
    ["a sealed segment", "swapped blocks"],
    ["an unsealed segment", "a stale block"],
    ["a table of LevelDB", "a flipped bit"],
    ["LevelDB's log", "a zeroed block"],
    ["the WAL", "a truncation"],
  ],
  full: fileKinds.flatMap((file) => damageKinds.map((kind) => [file, kind] as const)),
});

const parent = mkdtempSync(join(fastDataParent, "etcd-damage-"));
let prepared: PreparedDirectory;

before(async () => {
  prepared = await prepareDirectory(parent, new SeededRandom(testSeed));
});

after(() => rmSync(parent, { recursive: true, force: true }));

/** @throws {AssertionError} If the member returns wrong data. */
async function startAndRead(dataDir: string, random: Random): Promise<Outcome> {
  const member = await MemberProcess.spawn(dataDir, memberFlags);
  const client = new EtcdClient(member.endpoint);
  try {
    // A member with damaged values serves reads, but is not healthy.
    if (!(await member.log.shows(/ready to serve client requests/, { from: 0, isOver: () => !member.isRunning }))) {
      assert.ok(!member.isRunning, member.log.tail);
      assert.deepEqual(await member.exited, { code: 1, signal: null }, member.log.tail);
      assert.match(member.log.tail, /"level":"fatal"/);
      return "no start";
    }
    const subject = { client, endpoint: member.endpoint, revisions: prepared.revisions, scratch: `${dataDir}-backups` };
    let outcome: Outcome = "all data";
    // Each read is sometimes the first to meet the damage.
    for (const left = Object.keys(reads); left.length > 0;) {
      const name = left.splice(random.below(left.length), 1)[0]!;
      const expected = prepared.expected.get(name)!;
      const found = await reads[name]!(subject).catch((error) => assert.fail(`${name}: ${error}\n${member.log.tail}`));
      const wrong = [...found.keys()].filter((item) => found.get(item) !== expected.get(item));
      assert.equal(wrong.length, 0, `${name} returned wrong data for ${wrong.join(", ")}\n${member.log.tail}`);
      if (found.size < expected.size) outcome = "some errors";
    }
    return outcome === "all data" && member.log.text.includes("repaired the member's data") ? "repaired" : outcome;
  } finally {
    client.close();
    await member.kill();
  }
}

for (const [place, [file, kind]] of cases.entries()) {
  test(`a member with ${kind} in ${file} returns no wrong data`, async (t) => {
    const random = new SeededRandom(testSeed + place);
    for (let round = 0; round < rounds; round++) {
      const dataDir = join(parent, `case-${place}-${round}`);
      t.diagnostic(`TEST_SEED=${testSeed}: ${damage(prepared.copyTo(dataDir, file), { kind, random })}`);
      const outcome = await startAndRead(dataDir, random);
      // The reads need every byte of the segments, so the damage cannot go unnoticed.
      if (file.endsWith("segment")) assert.notEqual(outcome, "all data");
      // What the member did about the damage must not mislead its next start.
      const next = outcome === "all data" ? [] : [await startAndRead(dataDir, random)];
      t.diagnostic([outcome, ...next].join(", then "));
      rmSync(dataDir, { recursive: true });
    }
  });
}
