import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { emptyHardState } from "../../../raft/index.ts";
import { silentLogger } from "../../../store/apply/testing/key-space.ts";
import type { Backend } from "../../../store/backend/index.ts";
import { encodeV2State } from "../../../store/membership/index.ts";
import { EagerClock } from "../../../store/mvcc/testing/eager-clock.ts";
import { planStoreImage } from "../../../store/snapshot/index.ts";
import { loadState } from "../state-machine/load-state.ts";
import {
  bytesOf,
  confState,
  contentOf,
  fillRandomly,
  inPieces,
  openLive,
  stateOptions,
  storeFilesOn,
} from "../testing/random-state.ts";
import { finishReplacement } from "./finish-replacement.ts";

const clock = new EagerClock();

/** The state after a crash: a log that begins with a leader's snapshot, an older store, and the snapshot's store. */
async function afterCrash() {
  const leader = await openLive();
  await fillRandomly(leader, new SeededRandom(6), { requests: 200 });
  const image = await planStoreImage({ snapshot: await leader.live.backend.snapshot(), confState, clock });
  const body = await bytesOf(image.chunks());
  image.close();
  const disk = new MemoryDisk();
  await disk.makeDirectory("/snap");
  const storeFiles = storeFilesOn(disk);
  const own = await openLive();
  await fillRandomly(own, new SeededRandom(7), { requests: 50 });
  const data = encodeV2State(leader.loaded.membership);
  const snapshot = { data, metadata: { index: 200, term: 3, confState } };
  const persisted = { hardState: emptyHardState, confState, snapshot, entries: [], applied: 200 };
  const names = async () => (await disk.readDirectory("/snap")).map(({ name }) => name);
  const deps = { backend: own.live.backend, storeFiles, clock, logger: silentLogger };
  return { leader, own, body, storeFiles, persisted, deps, names };
}

test("a store older than the log's beginning is replaced by the one that came with the snapshot", async () => {
  const { leader, own, body, storeFiles, persisted, deps, names } = await afterCrash();
  await storeFiles.receive(200, inPieces(body, 50_000));
  const backend = await finishReplacement(persisted.snapshot, deps);
  assert.deepEqual(backend.consistentIndex, { index: 200, term: 3 });
  const content = await contentOf(await loadState(backend, stateOptions));
  assert.deepEqual(content, await contentOf(leader.loaded));
  assert.deepEqual(await names(), []);
  await backend.close();
  const reopened = await own.disk.open();
  assert.deepEqual(await contentOf(await loadState(reopened, stateOptions)), content);
});

async function leaveComplete(backend: Backend, from: Backend): Promise<void> {
  const checkpoint = await from.checkpoint();
  const successor = await backend.successor(async (files) => {
    for (const { name, sizeBytes } of checkpoint.files) {
      const bytes = Buffer.alloc(sizeBytes);
      await (await checkpoint.open(name)).read(bytes, 0);
      await files.begin(name);
      await files.write(bytes);
      await files.end();
    }
  });
  await successor.complete();
  await successor.leave();
}

test("a complete successor for the log's beginning takes over, and any other is removed", async () => {
  const { leader, own, persisted, deps } = await afterCrash();
  await leaveComplete(own.live.backend, leader.live.backend);
  const later = { ...persisted.snapshot, metadata: { ...persisted.snapshot.metadata, index: 201 } };
  const others = [undefined, later];
  for (const snapshot of others) {
    const kept = await finishReplacement(snapshot, deps);
    assert.equal(kept, own.live.backend);
    assert.equal(await own.live.backend.completeSuccessor(), undefined);
    await leaveComplete(own.live.backend, leader.live.backend);
  }
  const backend = await finishReplacement(persisted.snapshot, deps);
  assert.deepEqual(backend.consistentIndex, { index: 200, term: 3 });
  const content = await contentOf(await loadState(backend, stateOptions));
  assert.deepEqual(content, await contentOf(leader.loaded));
  await backend.close();
  const reopened = await own.disk.open();
  assert.deepEqual(await contentOf(await loadState(reopened, stateOptions)), content);
});

test("a store that is not behind is kept, and unused stores of snapshots are removed", async () => {
  const { own, body, storeFiles, persisted, deps, names } = await afterCrash();
  await storeFiles.receive(200, inPieces(body, 50_000));
  await storeFiles.receive(900, inPieces(body, 50_000));
  own.live.backend.setConsistentIndex({ index: 200, term: 3 });
  assert.equal(await finishReplacement(persisted.snapshot, deps), own.live.backend);
  assert.deepEqual(await names(), []);
  assert.equal(await finishReplacement(undefined, deps), own.live.backend);
});

test("a damaged store of a snapshot is rejected, and it and the member's own store are kept", async () => {
  const { own, body, storeFiles, persisted, deps, names } = await afterCrash();
  const before = await contentOf(own.loaded);
  await storeFiles.receive(200, inPieces(body.subarray(0, body.length / 2), 50_000));
  await assert.rejects(finishReplacement(persisted.snapshot, deps), { name: "BoltError" });
  assert.deepEqual(await names(), ["00000000000000c8.snap.db"]);
  assert.deepEqual(await contentOf(own.loaded), before);
});
