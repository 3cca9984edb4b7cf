import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { parseEndpoint } from "./endpoint.ts";
import { httpGet } from "./http-get.ts";

test("a request goes through the environment's HTTP proxy", async (t) => {
  const proxy = createServer(({ url }, response) => response.end(url));
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => proxy.close());
  const HTTP_PROXY = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  t.mock.property(process, "env", { HTTP_PROXY });
  const options = { path: "/version", tls: undefined, timeoutMs: 30_000, bodyBytesMax: 100 };
  const { text } = await httpGet(parseEndpoint("http://m1.test:2379"), options);
  assert.equal(text, "http://m1.test:2379/version");
});
