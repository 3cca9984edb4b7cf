import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import type { Backend, BackendSnapshot } from "../../../store/backend/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { planStoreImage } from "../../../store/snapshot/index.ts";
import { clientSnapshotsMax } from "../options/limits.ts";
import { bytesOf, confState, fillRandomly, openLive, type RandomState } from "../testing/random-state.ts";
import { ClientSnapshots } from "./client-snapshots.ts";

const clock = new EagerClock();

async function openSnapshots() {
  const found = await openLive();
  await fillRandomly(found, new SeededRandom(31), { requests: 500 });
  const held = countHeld(found);
  const snapshots = new ClientSnapshots({ state: found.live, raft: { confState, lastIndex: 0 }, clock });
  return { found, held, snapshots };
}

/** Number of open backend snapshots. */
function countHeld({ live }: RandomState): () => number {
  let held = 0;
  const backend: Backend = live.backend;
  const take = backend.snapshot.bind(backend);
  backend.snapshot = async (atMoment): Promise<BackendSnapshot> => {
    const snapshot = await take(atMoment);
    held++;
    return {
      ...snapshot,
      close: () => {
        held--;
        return snapshot.close();
      },
    };
  };
  return () => held;
}

test("a snapshot contains the store as it was prepared, whatever is written later", async () => {
  const { found, held, snapshots } = await openSnapshots();
  const image = await planStoreImage({ snapshot: await found.live.backend.snapshot(), confState, clock });
  const wanted = await bytesOf(image.chunks());
  image.close();
  const snapshot = snapshots.open()!;
  const sizeBytes = await snapshot.prepare();
  await fillRandomly(found, new SeededRandom(32), { requests: 300, index: 500 });
  const bytes = await bytesOf(snapshot.chunks());
  assert.equal(bytes.length, sizeBytes);
  assert.ok(bytes.equals(wanted));
  assert.equal(held(), 1);
  snapshot.close();
  assert.equal(held(), 0);
});

test("the number of open snapshots is limited, and each counts until it is closed", async () => {
  const { snapshots } = await openSnapshots();
  const open = Array.from({ length: clientSnapshotsMax }, () => snapshots.open()!);
  assert.equal(snapshots.open(), undefined);
  open[0]!.close();
  open[0]!.close();
  assert.equal(snapshots.openCount, clientSnapshotsMax - 1);
  assert.notEqual(snapshots.open(), undefined);
  assert.equal(snapshots.open(), undefined);
});

test("a snapshot closed while it is prepared leaves nothing open", async () => {
  const { held, snapshots } = await openSnapshots();
  for (let turns = 0; turns < 8; turns++) {
    const snapshot = snapshots.open()!;
    const preparing = snapshot.prepare();
    for (let turn = 0; turn < turns; turn++) await clock.yield();
    snapshot.close();
    await preparing.then(
      () => undefined,
      (error: Error) => assert.equal(error.name, "AbandonedError"),
    );
    assert.deepEqual([held(), snapshots.openCount], [0, 0], `after ${turns} turns`);
  }
});

test("a snapshot closed while it is read ends there", async () => {
  const { held, snapshots } = await openSnapshots();
  const snapshot = snapshots.open()!;
  await snapshot.prepare();
  const chunks = snapshot.chunks()[Symbol.asyncIterator]();
  assert.equal((await chunks.next()).done, false);
  snapshot.close();
  assert.equal(held(), 0);
  await assert.rejects(async () => {
    while (!(await chunks.next()).done);
  });
});

test("a snapshot of a replaced state fails with the same error as other requests to it", async () => {
  const { found, snapshots } = await openSnapshots();
  const snapshot = snapshots.open()!;
  const successor = await found.live.backend.successor();
  await successor.takeOver();
  await assert.rejects(snapshot.prepare(), { message: "etcdserver: leader changed" });
  snapshot.close();
});

test("it pauses after each chunk while there are writes", async () => {
  const { found } = await openSnapshots();
  const raft = { confState, lastIndex: 10 };
  let rests = 0;
  const resting = new EagerClock();
  const after = resting.after.bind(resting);
  resting.after = (delayMs, run) => {
    rests++;
    return after(delayMs, run);
  };
  const snapshots = new ClientSnapshots({ state: found.live, raft, clock: resting });
  const snapshot = snapshots.open()!;
  await snapshot.prepare();
  let chunks = 0;
  for await (const _chunk of snapshot.chunks()) {
    chunks++;
    if (chunks > 1) raft.lastIndex++;
  }
  snapshot.close();
  assert.ok(chunks > 1, `${chunks} chunks`);
  assert.equal(rests, chunks - 1);
});
