import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { formatHexId } from "../../../platform/base/index.ts";
import { peerDialer } from "../http/client.ts";
import type { PeerHandler, StoreCopy } from "../port.ts";
import { createRepairingServer } from "../queries/data-report.ts";
import { listen, TestPeer, until } from "../testing/test-peer.ts";
import { fetchPeerStore, StoreInbox } from "./fetch-store.ts";

const pieces = ["a store", " in ", "pieces"];
const text = pieces.join("");

class TestCopy implements StoreCopy {
  isClosed = false;
  prepare = async (): Promise<number> => text.length;

  async *chunks(): AsyncGenerator<Buffer> {
    // Each has its own memory, which is freed.
    for (const piece of pieces) yield Buffer.from(new TextEncoder().encode(piece).buffer);
  }

  close(): void {
    this.isClosed = true;
  }
}

/** Queries member 2, which knows member 1, with this identity. An impostor is not at the URL of member 1. */
async function asking(
  t: TestContext,
  handler: Partial<PeerHandler>,
  { memberId = 1n, clusterId = 0xc1n, isImpostor = false } = {},
): Promise<Buffer> {
  const two = await TestPeer.start(t, 2n, { handler });
  const { clock } = two;
  const inbox = new StoreInbox();
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const one = createRepairingServer({ clock, logger, inbox, position: () => undefined });
  const url = await listen(t, (socket) => one.accept(socket));
  two.transport.setMember(1n, [url]);
  const { dial, close } = peerDialer();
  t.after(close);
  const own = { memberId, clusterId, peerUrls: () => [url], serverVersion: "3.5.17" };
  const source = { own, dial, clock, inbox: isImpostor ? new StoreInbox() : inbox };
  return Buffer.concat(await Array.fromAsync(await fetchPeerStore(two.url, source)));
}

for (const isProtected of [false, true]) {
  const how = isProtected ? "at its peer URL" : "in the response";
  const isAuthEnabled = () => isProtected;

  test(`a member gets the store of another one ${how}, with its checksum`, async (t) => {
    const copy = new TestCopy();
    const received = await asking(t, { copyStore: () => copy, isAuthEnabled });
    const sum = createHash("sha256").update(text).digest();
    assert.deepEqual(received, Buffer.concat([Buffer.from(text), sum]));
    await until("the copy is closed", () => copy.isClosed);
  });

  test(`a store ${how} that cannot be read to its end is reported to its receiver`, async (t) => {
    const unplanned = new TestCopy();
    unplanned.prepare = () => Promise.reject(new Error("damaged"));
    await assert.rejects(asking(t, { copyStore: () => unplanned, isAuthEnabled }), /responded with 500/);
    const broken = new TestCopy();
    broken.chunks = async function* chunks() {
      yield Buffer.from(new TextEncoder().encode("a st").buffer);
      throw new Error("damaged");
    };
    await assert.rejects(asking(t, { copyStore: () => broken, isAuthEnabled }));
    assert.ok(unplanned.isClosed && broken.isClosed);
    await assert.rejects(asking(t, { copyStore: () => undefined, isAuthEnabled }), /responded with 503/);
  });
}

test("a protected store is not even opened for a caller who is not at the member's peer URL", async (t) => {
  const handler = { copyStore: () => assert.fail("opened the store for a stranger"), isAuthEnabled: () => true };
  await assert.rejects(asking(t, handler, { isImpostor: true }), /responded with 502/);
});

test("a store goes to members of the cluster only", async (t) => {
  const handler = {
    copyStore: () => assert.fail("opened the store for a stranger"),
    isRemoved: (id: bigint) => id === 5n,
  };
  const rejection = (who: { memberId?: bigint; clusterId?: bigint }, status: number) =>
    assert.rejects(
      asking(t, handler, who),
      new RegExp(`responded with ${status} to member ${formatHexId(who.memberId ?? 1n)}$`),
    );
  await rejection({ memberId: 3n }, 404);
  await rejection({ memberId: 5n }, 410);
  await rejection({ clusterId: 0xc2n }, 412);
});
