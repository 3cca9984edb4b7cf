import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { formatHexId } from "../../../platform/base/index.ts";
import { peerDialer } from "../http/client.ts";
import type { PeerHandler, StoreCopy } from "../port.ts";
import { TestPeer, until } from "../testing/test-peer.ts";
import { fetchPeerStore } from "./store-recovery.ts";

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

/** Queries member 2, which knows member 1, with this identity. */
async function asking(
  t: TestContext,
  handler: Partial<PeerHandler>,
  { memberId = 1n, clusterId = 0xc1n } = {},
): Promise<Buffer> {
  const one = await TestPeer.start(t, 1n);
  const two = await TestPeer.start(t, 2n, { handler });
  two.transport.setMember(1n, [one.url]);
  const { dial, close } = peerDialer();
  t.after(close);
  const own = { memberId, clusterId, peerUrls: () => [one.url], serverVersion: "3.5.17" };
  const found: Buffer[] = [];
  for await (const chunk of await fetchPeerStore(two.url, { own, dial, clock: one.clock })) {
    found.push(chunk);
  }
  return Buffer.concat(found);
}

test("a member gets the store of another one, with its checksum", async (t) => {
  const copy = new TestCopy();
  const received = await asking(t, { copyStore: () => copy });
  const sum = createHash("sha256").update(text).digest();
  assert.deepEqual(received, Buffer.concat([Buffer.from(text), sum]));
  await until("the copy is closed", () => copy.isClosed);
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

test("a store that cannot be read to its end is reported to its receiver", async (t) => {
  const unplanned = new TestCopy();
  unplanned.prepare = () => Promise.reject(new Error("damaged"));
  await assert.rejects(asking(t, { copyStore: () => unplanned }), /responded with 500/);
  const broken = new TestCopy();
  broken.chunks = async function* chunks() {
    yield Buffer.from("a st");
    throw new Error("damaged");
  };
  await assert.rejects(asking(t, { copyStore: () => broken }));
  assert.ok(unplanned.isClosed && broken.isClosed);
  await assert.rejects(asking(t, { copyStore: () => undefined }), /responded with 503/);
});
