// A member on a small disk that fills up.
import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { eventually, type PollOptions } from "../../support/cluster/eventually.ts";
import type { CallError } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { CrashingMember } from "./crashing-member.ts";
import { temporaryDirectory } from "./member-process.ts";
import { mayMount, SmallDisk } from "./small-disk.ts";

const smallDiskBytes = 96 << 20;
export const writingMs = 300;
export const noSpace = { code: 8, details: "etcdserver: mvcc: database space exceeded" };
const timedOut = { code: 14, details: "etcdserver: request timed out" };

export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

interface Place {
  readonly what: string;
  /** What is on the disk that fills up. */
  readonly onSmallDisk: "everything" | "log" | "store";
}

export const places: readonly Place[] = [
  { what: "its whole disk", onSmallDisk: "everything" },
  { what: "its log's disk", onSmallDisk: "log" },
  { what: "its store's disk", onSmallDisk: "store" },
];

export async function onSmallDisk(
  t: TestContext,
  place: Place,
  work: (member: CrashingMember, disk: SmallDisk) => Promise<void>,
): Promise<void> {
  if (!mayMount()) {
    skipOutsideCi(t, "mounting a small file system needs root");
    return;
  }
  const directory = await temporaryDirectory();
  const disk = new SmallDisk(join(directory.path, "small"), smallDiskBytes);
  const random = new SeededRandom(seed);
  const other = join(directory.path, "large");
  const dataDir = join(place.onSmallDisk === "log" ? other : disk.path, "data");
  const walDir = join(place.onSmallDisk === "store" ? other : disk.path, "wal");
  const walArgs = place.onSmallDisk === "everything" ? [] : ["--wal-dir", walDir];
  const args = ["--snapshot-count", "500", ...walArgs];
  const member = new CrashingMember({ dataDir, args: () => args, random });
  try {
    await work(member, disk);
  } catch (cause) {
    const log = member.process.log.tail;
    throw new Error(`TEST_SEED=${seed}; the member's log:\n${log}`, { cause });
  } finally {
    await member.dispose();
    disk.remove();
    await directory.remove();
  }
}

/** No write was acknowledged, and clients get upstream etcd's errors. */
function checkRejections(failures: readonly CallError[]): void {
  for (const failure of failures) {
    const expected = failure.code === noSpace.code ? noSpace : timedOut;
    assert.deepEqual(failure, expected);
  }
}

/** Starts the member, and returns when its writers have been rejected. */
export async function fillWhileWriting(member: CrashingMember, disk: SmallDisk): Promise<void> {
  await member.start();
  member.beginWriting();
  await pause(writingMs);
  disk.fill();
  checkRejections(await member.writingFailed());
}

export async function becomesHealthy(member: CrashingMember, pollOptions?: PollOptions): Promise<void> {
  const url = `http://${member.process.endpoint}/health`;
  await eventually("the member accepts writes again", async () => (await getText(url))?.status === 200, pollOptions);
}
