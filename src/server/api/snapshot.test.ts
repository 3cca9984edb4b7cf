// Snapshots on the wire at the level of frames, on virtual time.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { findAccount } from "../../wire/http2/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { ClientSnapshot } from "../core/index.ts";
import { snapshotPieceBytes, snapshotStallMs, snapshotWorkBytes } from "./limits.ts";
import { snapshotMethod } from "./snapshot.ts";
import { callOnce, messagesOf, openWindows, statusOf } from "./testing/raw-call.ts";

const { SnapshotResponse } = etcdserverpb;
const silent = { debug() {}, info() {}, warn() {}, error() {} };
const chunkBytes = 5 * snapshotPieceBytes + 4096;

/** A file of any number of chunks, each of one letter. */
class FakeSnapshot implements ClientSnapshot {
  readonly #chunks: number;
  /** Number of chunks read. */
  taken = 0;
  isClosed = false;

  constructor(chunks: number) {
    this.#chunks = chunks;
  }

  prepare(): Promise<number> {
    return Promise.resolve(this.#chunks * chunkBytes);
  }

  async *chunks(): AsyncGenerator<Buffer, void> {
    for (; this.taken < this.#chunks;) {
      this.taken++;
      yield Buffer.alloc(chunkBytes, String.fromCharCode(0x61 + (this.taken % 26)));
    }
  }

  close(): void {
    this.isClosed = true;
  }
}

function send(snapshot: ClientSnapshot | undefined) {
  const member = { status: { storageVersion: "3.7.0" }, snapshots: { open: () => snapshot } };
  return callOnce((clock) => snapshotMethod({ member, clock, logger: silent }));
}

test("the file comes in pieces with the remaining size, then its checksum", async () => {
  const snapshot = new FakeSnapshot(9);
  const { client } = send(snapshot);
  openWindows(client);
  assert.deepEqual(await statusOf(client), ["grpc-status: 0"]);
  const messages = messagesOf(client, SnapshotResponse);
  const pieces = messages.slice(0, -1);
  let leftBytes = 9 * chunkBytes;
  for (const { blob, remainingBytes, version } of pieces) {
    assert.ok(blob.length > 0 && blob.length <= snapshotPieceBytes);
    leftBytes -= blob.length;
    assert.deepEqual([remainingBytes, version], [leftBytes, "3.7.0"]);
  }
  assert.equal(leftBytes, 0);
  const sum = createHash("sha256");
  for (const { blob } of pieces) sum.update(blob);
  const last = messages.at(-1)!;
  assert.deepEqual([last.blob, last.remainingBytes], [sum.digest(), 0]);
  assert.ok(snapshot.isClosed);
  client.hangUp();
});

test("for a client that does not read, only its queue is filled, and the snapshot is aborted in the end", async () => {
  const snapshot = new FakeSnapshot(1_000);
  const { clock, client } = send(snapshot);
  await client.settled();
  for (let turn = 0; turn < 100; turn++) await clock.yield();
  const { taken } = snapshot;
  assert.ok(taken * chunkBytes < 2 * 1024 * 1024, `${taken} chunks were made`);
  await clock.advance(snapshotStallMs - 1);
  assert.ok(!snapshot.isClosed);
  await clock.advance(1);
  assert.ok(snapshot.isClosed);
  openWindows(client);
  assert.deepEqual(await statusOf(client), [
    "grpc-status: 14",
    "grpc-message: etcdserver: snapshot aborted: the client stalled for 60 s",
  ]);
  assert.equal(snapshot.taken, taken);
  client.hangUp();
});

test("a client that disconnects holds nothing", async () => {
  const snapshot = new FakeSnapshot(1_000);
  const { clock, client } = send(snapshot);
  await client.settled();
  client.hangUp();
  for (let turn = 0; turn < 100; turn++) await clock.yield();
  assert.ok(snapshot.isClosed);
  assert.ok(snapshot.taken < 1_000);
});

test("clients beyond the limit are rejected with the reason", async () => {
  const { client } = send(undefined);
  assert.deepEqual(await statusOf(client), [
    "grpc-status: 8",
    "grpc-message: etcdserver: too many snapshots are being sent: 4 at a time are allowed",
  ]);
  client.hangUp();
});

test("a snapshot counts in the memory budget from before the store is read until it is sent", async (t) => {
  const snapshot = new FakeSnapshot(1);
  const chargedBytes = (): number => findAccount(client.serverSide).bytes - findAccount(client.serverSide).idleBytes;
  let whilePreparing = 0;
  t.mock.method(snapshot, "prepare", async () => {
    whilePreparing = chargedBytes();
    return chunkBytes;
  });
  const { client } = send(snapshot);
  openWindows(client);
  assert.deepEqual(await statusOf(client), ["grpc-status: 0"]);
  assert.ok(whilePreparing >= snapshotWorkBytes && chargedBytes() < snapshotWorkBytes);
  client.hangUp();
});
