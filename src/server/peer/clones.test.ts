import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { freeAddress } from "../../../test/support/addresses.ts";
import { MessageType } from "../../raft/index.ts";
import { encodeMessage } from "./codec/message.ts";
import { processHeader, requestHeaders } from "./http/identity.ts";
import { cloneCheckTimeoutMs, cloneReportDelayMs } from "./limits.ts";
import { message } from "./testing/messages.ts";
import { connectPeers, listen, TestPeer, until } from "./testing/test-peer.ts";

/** Member 2, which has member 1 at `url`. */
async function startReceiver(t: TestContext, url: string): Promise<TestPeer> {
  const receiver = await TestPeer.start(t, 2n, { processId: "receiver" });
  receiver.transport.setMember(1n, [url]);
  return receiver;
}

/** Sends a request of member 1, which advertises a URL that is not in the member list. @returns the status */
async function send(to: TestPeer, processId: string | undefined, path = "/raft"): Promise<number> {
  const own = { memberId: 1n, clusterId: 0xc1n, peerUrls: () => ["http://127.0.0.1:1"], serverVersion: "3.5.17" };
  const headers = { ...requestHeaders(own), "X-Raft-To": "2", ...(processId && { [processHeader]: processId }) };
  const body = new Uint8Array(encodeMessage(message({ type: MessageType.preVote })));
  const response = await fetch(`${to.url}${path}`, {
    headers: headers as Record<string, string>,
    ...(!path.includes("stream") && { method: "POST", body }),
  });
  await response.body?.cancel();
  return response.status;
}

test("a second process of a member gets no stream and delivers nothing, and the original keeps its streams", async (t) => {
  const original = await TestPeer.start(t, 1n, { processId: "original" });
  const receiver = await TestPeer.start(t, 2n, { processId: "receiver" });
  await connectPeers(original, receiver);
  for (const path of ["/raft", "/raft/snapshot", "/raft/stream/message/1", "/raft/stream/msgapp/1"]) {
    assert.equal(await send(receiver, "clone", path), 409, path);
  }
  assert.deepEqual(receiver.received, []);
  assert.deepEqual(receiver.logLimiter("lost TCP streaming connection with remote peer"), []);
  assert.equal(await send(receiver, "original"), 204);
});

test("a clone is reported only if it keeps sending, unlike a process that has exited", async (t) => {
  const receiver = await startReceiver(t, (await TestPeer.start(t, 1n, { processId: "original" })).url);
  await send(receiver, "clone");
  await send(receiver, "clone");
  assert.deepEqual(receiver.cloned, []);
  await receiver.clock.advance(cloneReportDelayMs);
  await send(receiver, "clone");
  assert.deepEqual(receiver.cloned, [1n]);
});

test("a clone stays rejected while the original is down, until the peer URL leads to it", async (t) => {
  const original = await TestPeer.start(t, 1n, { processId: "original" });
  const receiver = await startReceiver(t, original.url);
  assert.equal(await send(receiver, "clone"), 409);
  await original.transport.stop();
  assert.equal(await send(receiver, "clone"), 409);
  receiver.transport.setMember(1n, [(await TestPeer.start(t, 1n, { processId: "clone" })).url]);
  assert.equal(await send(receiver, "clone"), 204);
});

test("a restarted member is admitted at once, and takes over from a clone that came while it was down", async (t) => {
  let current: TestPeer | undefined;
  const url = await listen(t, (socket) => (current ? current.transport.accept(socket) : socket.destroy()));
  const receiver = await startReceiver(t, url);
  assert.equal(await send(receiver, "clone"), 204);
  for (const processId of ["first", "second"]) {
    current = await TestPeer.start(t, 1n, { processId });
    assert.equal(await send(receiver, processId), 204);
    assert.equal(await send(receiver, "clone"), 409);
  }
});

test("a sender is admitted unless another process of the same member responds at its peer URL", async (t) => {
  const urls = {
    "nobody listens": `http://${await freeAddress()}`,
    "another member": (await TestPeer.start(t, 3n, { processId: "other" })).url,
    "another cluster": (await TestPeer.start(t, 1n, { processId: "other", clusterId: 0xc2n })).url,
    "an older release": (await TestPeer.start(t, 1n)).url,
  };
  for (const [what, url] of Object.entries(urls)) {
    assert.equal(await send(await startReceiver(t, url), "moved"), 204, what);
  }
  const receiver = await startReceiver(t, (await TestPeer.start(t, 1n, { processId: "original" })).url);
  assert.equal(await send(receiver, undefined), 204, "the sender is upstream");
});

test("a peer URL that hangs delays only the first request of a process", async (t) => {
  let isProbed = false;
  const url = await listen(t, (socket) => socket.on("data", (bytes) => (isProbed ||= bytes.includes("probing"))));
  const receiver = await startReceiver(t, url);
  const first = send(receiver, "moved");
  await until("the URL is probed", () => isProbed);
  await receiver.clock.advance(cloneCheckTimeoutMs);
  assert.equal(await first, 204);
  assert.equal(await send(receiver, "moved"), 204);
});
