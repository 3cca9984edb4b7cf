// docs/reference/compatibility.md promises that a member implements every RPC of the method table.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { methods } from "../../src/wire/protobuf/index.ts";
import { GrpcClient } from "../support/grpc-client.ts";
import { TestServer } from "../support/server.ts";

const unimplemented = 12;

let server: TestServer | undefined;
before(async () => {
  server = await TestServer.start("appliance");
});
after(() => server?.stop());

test("no unary RPC of the method table returns Unimplemented", async (t) => {
  const client = new GrpcClient(server!.endpoint);
  t.after(() => client.close());
  const rejected: string[] = [];
  for (const method of methods) {
    // Streams do not end by themselves; other tests check what they do.
    if (method.requestStream || method.responseStream) continue;
    const response = await client.call(method, method.request.create());
    if ("code" in response && response.code === unimplemented) rejected.push(method.path);
  }
  assert.deepEqual(rejected, []);
});
