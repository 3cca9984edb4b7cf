import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import type { TestContext } from "node:test";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { startProxiedServer } from "./proxied-server.ts";

const { PutRequest, RangeRequest } = etcdserverpb;
const { Put, Range } = services["etcdserverpb.KV"];
export const mib = 1024 * 1024;
export const values = 40;
export const slowClients = 20;

function rssOf(pid: number): number {
  return 1024 * Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1]);
}

function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/**
 * Reads a large range through a proxy while other clients leave the same response unread.
 * @returns the growth of the proxy's resident memory, in bytes
 */
export async function readBesideSlowClients(t: TestContext): Promise<number> {
  const { proxy } = await startProxiedServer(t, "appliance");
  const value = Buffer.alloc(mib, "v");
  for (let n = 0; n < values; n++) {
    await proxy.client.request(Put, PutRequest.create({ key: Buffer.from(`k${n}`), value }));
  }
  const all = RangeRequest.create({ key: Buffer.from("k"), rangeEnd: Buffer.from("l") });
  const before = rssOf(proxy.pid);
  const sessions = Array.from({ length: slowClients }, () => connect(proxy.url));
  t.after(() => {
    for (const session of sessions) session.destroy();
  });
  await Promise.all(
    sessions.map((session) => {
      const stream = session.request({
        ":method": "POST",
        ":path": Range.path,
        "content-type": "application/grpc",
        te: "trailers",
      });
      stream.end(framed(Range.request.encode(all)));
      // Without a reader, Node grants the window once.
      return new Promise((resolve) => stream.once("response", resolve));
    }),
  );
  const { kvs } = await proxy.client.request(Range, all);
  assert.equal(kvs.length, values);
  return rssOf(proxy.pid) - before;
}
