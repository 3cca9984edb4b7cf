import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { Namespace } from "../../../client/namespace/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import { ClientWatches } from "./client-watches.ts";
import { type HubDeps, WatchHub } from "./watch-hub.ts";

const { ResponseHeader, WatchCancelRequest, WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;
type Request = etcdserverpb.WatchRequest;
const header = ResponseHeader.create({ revision: 5 });
const events = [mvccpb.Event.create({ kv: mvccpb.KeyValue.create({ modRevision: 6 }) })];
const ignore = () => {};

/** Creates a hub for which the test plays the member. */
function scriptedHub(clock: ManualClock) {
  const startRevisions: bigint[] = [];
  let responses: PassThrough;
  const stream = async () => {
    const own = new PassThrough({ objectMode: true });
    responses = own;
    const send = ({ createRequest }: Request) => {
      if (createRequest !== undefined) startRevisions.push(createRequest.startRevision);
      return true;
    };
    return { send, responses: () => own, cancel: ignore };
  };
  const cluster = {
    hold: () => ({ client: { stream }, release: ignore }),
    callOptions: ignore,
    endpoints: [],
    latest: { noteHeader: ignore },
  };
  const metrics = { shared: ignore, repeated: ignore };
  const deps = { cluster, clock, deps: clock, metrics, shown: (all: unknown) => all, onEvents: ignore };
  const respond = async (...all: Partial<etcdserverpb.WatchResponse>[]) => {
    await clock.yield();
    for (const fields of all) responses.write(WatchResponse.create({ header, ...fields }));
    await clock.yield();
  };
  return { hub: new WatchHub({} as never, deps as unknown as HubDeps, ignore), startRevisions, respond };
}

/** Requests watch 1, which is large enough for the isolated hub, and then watch 2. */
function setUp() {
  const clock = new ManualClock();
  const [shared, isolated] = [scriptedHub(clock), scriptedHub(clock)];
  const received: string[] = [];
  let request: (message: Request) => void = ignore;
  const send = (bytes: Buffer) => {
    const { watchId, created, canceled, events } = WatchResponse.decode(bytes);
    if (created || canceled) received.push(`${watchId} ${canceled ? "canceled" : "created"}`);
    else received.push(`${watchId} ${events.length > 0 ? "events" : "progress"}`);
    return true;
  };
  const call = {
    send,
    sendHead: ignore,
    onEnd: ignore,
    onDrain: ignore,
    onOver: ignore,
    resume: ignore,
    sendEncoded: (pieces: Buffer[]) => send(Buffer.concat(pieces)),
    onMessage: (handler: typeof request) => {
      request = handler;
    },
    memory: { tryGrow: () => true, shrink: ignore },
  };
  new ClientWatches(call as never, {
    hub: () => shared.hub,
    isolatedHub: () => isolated.hub,
    namespace: new Namespace(""),
    header: () => header,
    log: undefined,
  });
  for (const fields of [
    { watchId: 1n, key: Buffer.alloc(proxyLimits.sharedWatchBytesMax) },
    { watchId: 2n, key: Buffer.from("b"), progressNotify: true },
  ]) {
    request(WatchRequest.create({ createRequest: WatchCreateRequest.create(fields) }));
  }
  return { shared, isolated, received, request };
}

for (const [kind, response] of Object.entries({
  events: { events },
  progress: {},
  canceled: { canceled: true, compactRevision: 9 },
})) {
  test(`a watch that overtakes another is confirmed before its "${kind}" response`, async () => {
    const { shared, isolated, received } = setUp();
    await shared.respond({ created: true }, response);
    assert.deepEqual(received, []);
    await isolated.respond({ created: true });
    await shared.respond({ watchId: 1n, created: true }, { watchId: 1n, ...response });
    assert.deepEqual(shared.startRevisions, [0n, 6n]);
    assert.deepEqual(received, ["1 created", "2 created", `2 ${kind}`]);
  });
}

test("a watch that the client cancels early is confirmed first", async () => {
  const { shared, isolated, received, request } = setUp();
  await shared.respond({ created: true });
  request(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId: 2n }) }));
  await isolated.respond({ created: true });
  assert.deepEqual(received, ["1 created", "2 created", "2 canceled"]);
  assert.equal(shared.hub.size, 0);
});

test("the progress of a stream is withheld while one of its watches is resuming", async () => {
  const { shared, isolated, received, request } = setUp();
  await shared.respond({ created: true });
  await isolated.respond({ watchId: -1n, created: true, canceled: true });
  request(WatchRequest.create({ progressRequest: etcdserverpb.WatchProgressRequest.create() }));
  await shared.respond({ watchId: -1n });
  assert.deepEqual(received, ["-1 canceled", "2 created"]);
});
