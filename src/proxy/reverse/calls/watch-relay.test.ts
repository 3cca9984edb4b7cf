import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { InterruptedWatches } from "./interrupted-watches.ts";
import { prefixBytes } from "./message-splitter.ts";
import { Watchers } from "./watch-relay.ts";

const { ResponseHeader, WatchCancelRequest, WatchCreateRequest, WatchProgressRequest } = etcdserverpb;
const { WatchRequest, WatchResponse } = etcdserverpb;
const { Event, KeyValue } = mvccpb;

class Stream {
  readonly watchers: Watchers;

  constructor(interrupted?: InterruptedWatches) {
    this.watchers = new Watchers(interrupted);
  }

  create(fields: Partial<etcdserverpb.WatchCreateRequest> = {}): void {
    const createRequest = WatchCreateRequest.create({ key: Buffer.from("k"), ...fields });
    this.send(WatchRequest.create({ createRequest }));
  }

  send(request: etcdserverpb.WatchRequest): void {
    const bytes = WatchRequest.encode(request);
    this.watchers.onClientMessage(bytes, 0, bytes.length);
  }

  respond(fields: Partial<etcdserverpb.WatchResponse>, revision = 10) {
    const header = ResponseHeader.create({ revision });
    const bytes = WatchResponse.encode(WatchResponse.create({ header, ...fields }));
    return this.watchers.onMemberMessage(bytes, 0, bytes.length);
  }

  /** The requests sent to the next member; undefined: the stream cannot resume. */
  restored(): etcdserverpb.WatchRequest[] | undefined {
    return this.watchers.restore()?.map((framed) => WatchRequest.decode(framed.subarray(prefixBytes)));
  }
}

const eventAt = (modRevision: number) =>
  Event.create({ kv: KeyValue.create({ key: Buffer.from("key"), modRevision }) });

test("a watcher resumes after its last event, with its options and its ID", () => {
  const stream = new Stream();
  stream.create({ prevKv: true });
  stream.create({ key: Buffer.from("other"), startRevision: 4n });
  assert.equal(stream.respond({ created: true }), "pass");
  assert.equal(stream.respond({ created: true, watchId: 1n }), "pass");
  assert.equal(stream.respond({ watchId: 1n, events: [eventAt(7), eventAt(8)] }), "pass");
  const [first, second] = stream.restored()!.map(({ createRequest }) => createRequest!);
  assert.deepEqual([first!.watchId, first!.startRevision, first!.prevKv, first!.key.toString()], [0n, 11n, true, "k"]);
  assert.deepEqual([second!.watchId, second!.startRevision, second!.key.toString()], [1n, 9n, "other"]);
});

test("recreating watchers is invisible to the client", () => {
  const stream = new Stream();
  stream.create();
  stream.respond({ created: true });
  stream.create({ key: Buffer.from("new") });
  assert.equal(stream.restored()!.length, 2);
  assert.equal(stream.respond({ created: true }), "drop");
  assert.equal(stream.respond({ created: true, watchId: 1n }), "pass");
  assert.equal(stream.restored()!.length, 2);
});

test("a member that gives a watcher another ID, or rejects it, ends the stream", () => {
  for (const fields of [{ watchId: 5n }, { canceled: true }]) {
    const stream = new Stream();
    stream.create();
    stream.respond({ created: true });
    stream.restored();
    assert.equal(stream.respond({ created: true, ...fields }), "broken");
  }
});

test("a stream does not resume in the middle of a fragmented response", () => {
  const stream = new Stream();
  stream.create({ fragment: true });
  stream.respond({ created: true });
  stream.respond({ fragment: true, events: [eventAt(11)] });
  assert.equal(stream.restored(), undefined);
  stream.respond({ events: [eventAt(11)] });
  assert.equal(stream.restored()?.[0]?.createRequest?.startRevision, 12n);
});

test("canceled watchers are not recreated, and an unconfirmed cancellation is resent", () => {
  const stream = new Stream();
  for (const watchId of [0n, 1n]) {
    stream.create();
    stream.respond({ created: true, watchId });
  }
  const cancel = (watchId: bigint) =>
    stream.send(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId }) }));
  cancel(0n);
  stream.respond({ canceled: true });
  cancel(1n);
  const restored = stream.restored()!;
  assert.equal(restored.length, 2);
  assert.equal(restored[0]!.createRequest?.watchId, 1n);
  assert.equal(restored[1]!.cancelRequest?.watchId, 1n);
});

test("an idle watcher's position advances without notifying the client", () => {
  const stream = new Stream();
  assert.equal(stream.watchers.requestProgress(), undefined);
  stream.create();
  stream.respond({ created: true });
  const progress = (revision: number) => {
    assert.notEqual(stream.watchers.requestProgress(), undefined);
    return stream.respond({ watchId: -1n }, revision);
  };
  assert.equal(progress(100), "drop");
  // The second notification confirms the first.
  assert.equal(progress(200), "drop");
  assert.equal(stream.restored()?.[0]?.createRequest?.startRevision, 101n);
  stream.respond({ created: true });
  // Confirmation starts over on another member.
  assert.equal(progress(150), "drop");
  assert.equal(stream.restored()?.[0]?.createRequest?.startRevision, 101n);
});

test("a client's progress request gets one response, even if the proxy sent its own", () => {
  const stream = new Stream();
  stream.create();
  stream.respond({ created: true });
  stream.watchers.requestProgress();
  stream.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  assert.equal(stream.respond({ watchId: -1n }), "pass");
  assert.equal(stream.respond({ watchId: -1n }), "drop");
});

test("progress moves a watcher forward, and a request for it is sent again", () => {
  const stream = new Stream();
  stream.create();
  stream.respond({ created: true });
  stream.respond({}, 50);
  assert.equal(stream.restored()?.[0]?.createRequest?.startRevision, 51n);
  stream.send(WatchRequest.create({ progressRequest: WatchProgressRequest.create() }));
  assert.notEqual(stream.restored()?.[1]?.progressRequest, undefined);
  stream.respond({ watchId: -1n }, 60);
  assert.equal(stream.restored()!.length, 1);
});

test("after a restore watchers are cancelled as compacted, and only pending ones are created again", () => {
  const stream = new Stream();
  for (const key of ["a", "b", "pending"]) stream.create({ key: Buffer.from(key) });
  for (const watchId of [0n, 1n]) stream.respond({ created: true, watchId });
  const sent = stream.watchers.rewind(7).map((framed) => WatchResponse.decode(framed.subarray(prefixBytes)));
  assert.deepEqual(
    sent.map(({ watchId, canceled, compactRevision }) => `${watchId} ${canceled} ${compactRevision}`),
    ["0 true 7", "1 true 7"],
  );
  assert.deepEqual(
    stream.restored()!.map(({ createRequest }) => `${createRequest!.key}`),
    ["pending"],
  );
});

test("a watcher that its client resumes is cancelled as compacted only if the cluster was restored meanwhile", () => {
  const pool = { history: { revision: 0 } };
  const interrupted = new InterruptedWatches({ upstream: undefined }, pool);
  const resume = () => {
    const stream = new Stream(interrupted);
    stream.create({ startRevision: 50n });
    return { stream, verdict: stream.respond({ created: true }, 7) };
  };
  resume().stream.watchers.interrupted(pool.history);
  const second = resume();
  assert.equal(second.verdict, "pass");
  second.stream.watchers.interrupted(pool.history);
  pool.history = { revision: 5 };
  const { stream, verdict } = resume();
  assert.ok(typeof verdict === "object");
  assert.equal(Number(WatchResponse.decode(verdict.toClient.subarray(prefixBytes)).compactRevision), 7);
  assert.equal(WatchRequest.decode(verdict.toMember.subarray(prefixBytes)).cancelRequest?.watchId, 0n);
  assert.equal(stream.respond({ events: [eventAt(50)] }), "drop");
  assert.equal(stream.respond({ canceled: true }), "drop");
  assert.equal(resume().verdict, "pass");
});
