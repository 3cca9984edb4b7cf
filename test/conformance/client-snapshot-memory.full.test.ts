// Memory used by clients' snapshots: records that were read and chunks that were made, until they are freed. It is
// counted, not measured, with a store that is generated while it is read, so that it may have any size.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientHttp2Stream, connect } from "node:http2";
import { type AddressInfo, createServer } from "node:net";
import { type TestContext, test } from "node:test";
import { RealClock } from "../../src/platform/host/index.ts";
import { guardMethods } from "../../src/server/api/guard-methods.ts";
import { snapshotMethod } from "../../src/server/api/snapshot.ts";
import { openGate } from "../../src/server/api/testing/raw-call.ts";
import { clientSnapshotsMax } from "../../src/server/core/index.ts";
import { ClientSnapshots } from "../../src/server/core/snapshots/client-snapshots.ts";
import { confState, openLive } from "../../src/server/core/testing/random-state.ts";
import { type BackendSnapshot, recordHeaderBytes, writeRecordHeader } from "../../src/store/backend/index.ts";
import { writeKeyValue } from "../../src/store/mvcc/key-value.ts";
import { createGrpcServer } from "../../src/wire/grpc/index.ts";
import { services } from "../../src/wire/protobuf/index.ts";

const silent = { debug() {}, info() {}, warn() {}, error() {} };
const { path } = services["etcdserverpb.Maintenance"].Snapshot;
/** Limit for all snapshots together, whatever the store's size. */
const memoryBytesMax = 64 << 20;
/** About 1 MB, which is more than the backend reads at a time. */
const recordsOfChunk = 96;
const valueBytes = 10_000;

/** Buffers that are not freed yet. */
class LiveBytes {
  readonly #held = new Set<ArrayBufferLike>();
  highest = 0;

  hold(buffers: Iterable<ArrayBufferLike>): void {
    for (const buffer of buffers) this.#held.add(buffer);
    let bytes = 0;
    for (const buffer of this.#held) {
      // Freed memory leaves an empty buffer.
      if (buffer.byteLength === 0) this.#held.delete(buffer);
      else bytes += buffer.byteLength;
    }
    this.highest = Math.max(this.highest, bytes);
  }
}

function createChunk(firstRevision: number): Buffer {
  const value = Buffer.alloc(valueBytes, firstRevision);
  const bytes = Buffer.alloc(recordsOfChunk * (recordHeaderBytes + valueBytes + 64));
  let at = 0;
  for (let n = 0; n < recordsOfChunk; n++) {
    const main = firstRevision + n;
    const pair = { key: `key ${main}`, createRevision: main, modRevision: main, version: 1 };
    const end = writeKeyValue(bytes, { ...pair, value, lease: 0n }, at + recordHeaderBytes);
    const length = end - at - recordHeaderBytes;
    writeRecordHeader(bytes, at, { main, sub: 0, isTombstone: false, length });
    at = end;
  }
  // Like chunks from a segment, with memory of their own.
  const own = Buffer.allocUnsafeSlow(at);
  bytes.copy(own, 0, 0, at);
  return own;
}

function syntheticStore(storeBytes: number, live: LiveBytes): BackendSnapshot {
  return {
    consistentIndex: { index: 9, term: 1 },
    async *entries() {},
    async *records() {
      for (let revision = 2; (revision - 2) * valueBytes < storeBytes; revision += recordsOfChunk) {
        const chunk = createChunk(revision);
        live.hold([chunk.buffer]);
        yield chunk;
      }
    },
    close: () => Promise.resolve(),
  };
}

/** A server for snapshots of a store of this size. */
async function serve(t: TestContext, storeBytes: number, live: LiveBytes): Promise<string> {
  const clock = new RealClock();
  const { live: state } = await openLive();
  state.backend.snapshot = () => Promise.resolve(syntheticStore(storeBytes, live));
  const snapshots = new ClientSnapshots({ state, raft: { confState, lastIndex: 0 }, clock });
  const open = (): ReturnType<ClientSnapshots["open"]> => {
    const snapshot = snapshots.open();
    if (snapshot === undefined) return undefined;
    async function* counted(): AsyncGenerator<Buffer, void> {
      for await (const chunk of snapshot!.chunks()) {
        live.hold([chunk.buffer]);
        yield chunk;
      }
    }
    return { prepare: () => snapshot.prepare(), chunks: counted, close: () => snapshot.close() };
  };
  const server = createGrpcServer({ clock, logger: silent, maxReceiveBytes: 1_000 });
  const member = { status: { storageVersion: "3.7.0" }, snapshots: { open } };
  const method = snapshotMethod({ member, clock, logger: silent });
  server.addService(guardMethods([method], openGate()));
  const listener = createServer((socket) => server.accept(socket)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  t.after(() => listener.close());
  return `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
}

function begin(t: TestContext, url: string): ClientHttp2Stream {
  const session = connect(url);
  session.on("error", () => undefined);
  t.after(() => session.destroy());
  const headers = { ":method": "POST", ":path": path, te: "trailers" };
  const stream = session.request({ ...headers, "content-type": "application/grpc" });
  stream.on("error", () => undefined);
  stream.end(Buffer.alloc(5));
  return stream;
}

async function bytesOf(stream: ClientHttp2Stream): Promise<number> {
  let bytes = 0;
  for await (const piece of stream) bytes += (piece as Buffer).length;
  return bytes;
}

/** The maximum while all allowed snapshots are taken: some as fast as possible, others not read at first. */
async function measurePeakBytes(t: TestContext, storeBytes: number): Promise<number> {
  const live = new LiveBytes();
  const url = await serve(t, storeBytes, live);
  const streams = Array.from({ length: clientSnapshotsMax }, () => begin(t, url));
  const [first, ...others] = streams;
  assert.ok((await bytesOf(first!)) > storeBytes);
  for (const bytes of await Promise.all(others.map(bytesOf))) assert.ok(bytes > storeBytes);
  t.diagnostic(`${storeBytes >> 20} MiB: at most ${(live.highest / 2 ** 20).toFixed(1)} MiB held`);
  return live.highest;
}

test("four snapshots at once use a few megabytes, whether the store is large or small", async (t) => {
  const small = await measurePeakBytes(t, 24 << 20);
  const large = await measurePeakBytes(t, 96 << 20);
  assert.ok(large <= memoryBytesMax, `${large} bytes were held`);
  // The order of events may double it; the store is four times as large.
  assert.ok(large <= 2 * small, `${small} bytes were held of the small store, ${large} of the large`);
});

test("four snapshots that nobody reads use no more than their queues", async (t) => {
  const live = new LiveBytes();
  const url = await serve(t, 96 << 20, live);
  const streams = Array.from({ length: clientSnapshotsMax }, () => begin(t, url));
  await Promise.all(streams.map((stream) => once(stream, "response")));
  let highest = -1;
  // Until nothing more arrives for as many event loop iterations as it takes to read a part of the store.
  while (live.highest > highest) {
    highest = live.highest;
    for (let turn = 0; turn < 500; turn++) await new Promise((resolve) => setImmediate(resolve));
  }
  assert.ok(live.highest <= memoryBytesMax, `${live.highest} bytes were held`);
});
