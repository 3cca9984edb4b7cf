import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { probeServer } from "./probe-server.ts";

test("a member that is out of service is not taken for another program", async (t) => {
  let status = 0;
  const server = createServer((_, response) => response.writeHead(status).end());
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const [given, kind] of [
    [503, "silent"],
    [404, "other"],
  ] as const) {
    status = given;
    assert.equal((await probeServer(url, { endpoints: [url] })).kind, kind);
  }
});
