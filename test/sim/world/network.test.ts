import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { type Message, MessageType } from "../../../src/raft/index.ts";
import { testMessage } from "../../../src/raft/testing/test-message.ts";
import type { PeerHandler } from "../../../src/server/peer/index.ts";
import { Incarnation } from "./incarnation.ts";
import { healthyLink, Network } from "./network.ts";
import { Trace } from "./trace.ts";
import { VirtualLoop } from "./virtual-loop.ts";

function message(index: number): Message {
  return testMessage({ type: MessageType.appResp, index });
}

function connect(encodes: boolean) {
  const loop = new VirtualLoop();
  const trace = new Trace(() => loop.nowMs);
  const nobody = (): void => undefined;
  const random = new SeededRandom(3);
  const network = new Network({ loop, trace, random, encodes, observe: nobody, count: nobody });
  const received: number[] = [];
  const gone: bigint[] = [];
  const handler = {
    receive: ({ index }: { readonly index: number }) => void received.push(index),
    gone: (id: bigint) => void gone.push(id),
    isRemoved: () => false,
  } as unknown as PeerHandler;
  network.attach(2n, {
    handler,
    incarnation: new Incarnation(loop),
    meet: nobody,
    takesFiles: true,
    takesSnapshot: nobody,
  });
  const send = (count: number): { readonly lost: number } => {
    const result = { lost: 0 };
    for (let index = 1; index <= count; index++) network.send(message(index), () => result.lost++);
    return result;
  };
  const pass = async (): Promise<void> => {
    const endMs = loop.nowMs + 1_000;
    loop.after(1_000, nobody);
    await loop.runUntil(() => loop.nowMs >= endMs);
  };
  return { network, received, gone, send, pass };
}

for (const encodes of [false, true]) {
  test(`a healthy network delivers everything in order, ${encodes ? "as bytes" : "as it is"}`, async () => {
    const { received, send, pass } = connect(encodes);
    send(50);
    await pass();
    assert.deepEqual(
      received,
      Array.from({ length: 50 }, (_, place) => place + 1),
    );
  });
}

test("on a bad network messages are lost, duplicated and reordered", async () => {
  const { network, received, send, pass } = connect(false);
  const shares = { lostPerMille: 200, doubledPerMille: 200, overtakingPerMille: 500 };
  network.setConditions({ isCut: false, ...shares, delayMs: [0, 100] });
  send(200);
  await pass();
  const different = new Set(received).size;
  assert.ok(different < 200 && received.length > different, `${received.length}, ${different}`);
  assert.notDeepEqual(
    received,
    received.toSorted((a, b) => a - b),
  );
});

test("a cut in one direction is reported to the sender, and the other direction stays open", async () => {
  const { network, received, send, pass } = connect(false);
  network.setLink(1n, 2n, { ...healthyLink, isCut: true });
  assert.equal(send(3).lost, 3);
  await pass();
  assert.deepEqual(received, []);
  assert.equal(network.isCut(2n, 1n), false);
  assert.equal(network.openSinceMs(1n, 2n), undefined);
  network.setLink(1n, 2n, healthyLink);
  assert.equal(network.openSinceMs(1n, 2n), 1_000);
});

test("most crashes are reported to the others", async () => {
  const { network, gone, pass } = connect(false);
  for (let n = 0; n < 100; n++) network.processEnded(1n);
  await pass();
  assert.ok(gone.length > 60 && gone.length < 100, `${gone.length}`);
});

test("a crash behind a network partition is not reported, nor is the crashed member notified", async () => {
  const { network, gone, pass } = connect(false);
  network.setLink(2n, 1n, { ...healthyLink, isCut: true });
  for (let n = 0; n < 20; n++) network.processEnded(1n);
  for (let n = 0; n < 20; n++) network.processEnded(2n);
  await pass();
  assert.deepEqual(gone, []);
});
