// The timeout of a real server. src/wire/http/serve.test.ts tests it with a shorter one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { TestServer } from "../../support/server.ts";
import { requestJson } from "./json-client.ts";
import { rawConnection } from "./raw-http.ts";

test("incomplete request headers time out after ten seconds, and others are served meanwhile", async (t) => {
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const { socket, closed } = rawConnection(server.endpoint);
  socket.write("POST /v3/kv/range HTTP/1.1\r\nHo");
  const other = await requestJson(server.endpoint, { path: "/v3/kv/range", body: '{"key":"YQ=="}' });
  assert.equal(other.status, 200);
  assert.match(await closed(), /^HTTP\/1.1 408 /);
});
