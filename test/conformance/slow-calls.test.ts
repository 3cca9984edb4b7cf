// Goal: the configured limit for slow calls is used. Method: limits below and above the duration of a put, and the
// server's log.
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { GrpcClient } from "../support/grpc-client.ts";
import { TestServer } from "../support/server.ts";

const { Put } = services["etcdserverpb.KV"];

/** The log line about a slow put, from a server with this limit; undefined if there is none. */
async function findSlowCallLog(limit: string): Promise<string | undefined> {
  const server = await TestServer.start("appliance", [`--warning-unary-request-duration=${limit}`]);
  const client = new GrpcClient(server.endpoint);
  try {
    const key = Buffer.from("key");
    const response = await client.call(Put, etcdserverpb.PutRequest.create({ key, value: key }));
    assert.ok("message" in response);
  } finally {
    client.close();
    await server.stop();
  }
  return server.logTail.split("\n").find((line) => line.includes("request stats"));
}

test("a put that takes longer than the limit is logged", async () => {
  const line = await findSlowCallLog("1ns");
  const { level, remote, "response type": method } = JSON.parse(line ?? "{}");
  assert.deepEqual([level, method], ["warn", Put.path]);
  assert.match(remote, /^127\.0\.0\.1:\d+$/);
});

test("a put within the limit is not logged", async () => {
  assert.equal(await findSlowCallLog("20s"), undefined);
});
