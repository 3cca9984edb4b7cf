// The order of a client's responses. The test plays the member on each of the proxy's streams.
import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryBudget, unlimitedReservation } from "../../../platform/base/index.ts";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import type { BidiCall, LargeMessage } from "../../../wire/grpc/index.ts";
import { type ResponseReceiver, WindowTuner } from "../../../wire/http2/index.ts";
import { etcdserverpb, mvccpb } from "../../../wire/protobuf/index.ts";
import { prefixBytes } from "../calls/member-stream.ts";
import { streamLimits } from "../limits.ts";
import type { MemberPool } from "../members/member-pool.ts";
import { watchMethod } from "./client-watches.ts";
import { encodeResponse } from "./watch-messages.ts";

const { ResponseHeader, WatchCancelRequest, WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;
const ignore = (): void => {};
const [own, shared] = [0, 1];

function createPool(clock: ManualClock, streams: ResponseReceiver[]): MemberPool {
  const request = (_: unknown, receiver: ResponseReceiver) => {
    streams.push(receiver);
    return { sendPieces: ignore, reset: ignore };
  };
  const link = {
    deps: { clock },
    upstream: { hasOrderedProgress: true },
    connection: { hasRoom: true, peer: {}, request },
    monitor: { noteProgress: ignore },
    pseudoHeaders: () => [],
    use: () => ignore,
  };
  const acquire = (_: unknown, onLink: (link: unknown) => void) => onLink(link);
  return { clock, acquire, compactionListeners: new Set() } as unknown as MemberPool;
}

/** Watch 0 allows fragments. Watches 1 and 2 are shared. */
async function setUp() {
  const clock = new ManualClock();
  const streams: ResponseReceiver[] = [];
  const seen: string[] = [];
  let onRequest: (request: etcdserverpb.WatchRequest) => void = ignore;
  const sendEncoded = (pieces: Buffer[]): boolean => {
    const { watchId, fragment, canceled } = WatchResponse.decode(Buffer.concat(pieces));
    return seen.push(`${watchId}${fragment ? " fragment" : ""}${canceled ? " canceled" : ""}`) > 0;
  };
  const call = {
    ...Object.fromEntries(["sendHead", "onEnd", "onDrain", "onOver", "pause", "resume"].map((name) => [name, ignore])),
    memory: unlimitedReservation(),
    fail: assert.ifError,
    onMessage(listener: typeof onRequest) {
      onRequest = listener;
    },
    sendEncoded,
    sendLarge({ source }: LargeMessage) {
      // The head and the rest.
      sendEncoded([source.pull(source.length)!, source.pull(source.length)!]);
      source.close?.();
    },
  };
  const method = watchMethod({
    pool: createPool(clock, streams),
    budget: new MemoryBudget({ bytesMax: 2 ** 30, clock }),
    identify: () => ({ session: { upstream: undefined }, metadata: [] }),
    outlastsOutages: false,
  });
  assert.ok(method.kind === "streaming");
  method.handle(call as unknown as BidiCall<unknown, unknown>);
  await clock.yield();
  const respond = async (stream: number, fields: Partial<etcdserverpb.WatchResponse>): Promise<void> => {
    const header = ResponseHeader.create({ revision: fields.created ? 1 : 2 });
    const bytes = Buffer.concat([Buffer.alloc(prefixBytes), encodeResponse({ header, ...fields })]);
    bytes.writeUInt32BE(bytes.length - prefixBytes, 1);
    streams[stream]!.onData(bytes, 0, bytes.length, false);
    await clock.yield();
  };
  for (const [id, key] of ["large", "shared", "shared"].entries()) {
    onRequest(
      WatchRequest.create({ createRequest: WatchCreateRequest.create({ key: Buffer.from(key), fragment: id === 0 }) }),
    );
    await respond(own, { created: true, watchId: BigInt(id) });
  }
  await respond(shared, { created: true });
  seen.length = 0;
  const cancel = (watchId: bigint) =>
    onRequest(WatchRequest.create({ cancelRequest: WatchCancelRequest.create({ watchId }) }));
  return { seen, respond, cancel };
}

for (const bytes of [1, streamLimits.watchResponseBytesMax]) {
  const createEvents = (size: number) => [
    mvccpb.Event.create({ kv: mvccpb.KeyValue.create({ modRevision: 2, value: Buffer.alloc(size) }) }),
  ];
  for (const intruder of ["events", "progress"]) {
    test(`a cancellation and shared ${intruder} do not come between fragments of ${bytes} bytes`, async (t) => {
      t.mock.method(WindowTuner.prototype, "consume", ignore);
      const { seen, respond, cancel } = await setUp();
      const events = createEvents(bytes);
      cancel(2n);
      await respond(own, { events, fragment: true });
      await respond(shared, { watchId: -1n });
      await respond(own, { events, fragment: true });
      await respond(shared, intruder === "events" ? { events: createEvents(1) } : {});
      await respond(own, { events });
      assert.deepEqual(seen.splice(0), ["0 fragment", "0 fragment", "0", "2 canceled"]);
      // Watch 1 is created on the client's own stream, and is shared again at once if it has missed nothing.
      await respond(own, { created: true, watchId: 3n });
      if (intruder === "events") await respond(own, { events: createEvents(1), watchId: 3n });
      else await respond(shared, { events: createEvents(1) });
      assert.deepEqual(seen, ["1"]);
    });
  }
}
