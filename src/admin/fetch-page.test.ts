import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer as createPlain, type RequestListener, type Server } from "node:http";
import { createServer as createSecure } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { RsaCa } from "../client/core/testing/certificates.ts";
import { fetchPage } from "./fetch-page.ts";

const timeoutMs = 10_000;

const page: RequestListener = (request, response) => {
  if (request.url === "/metrics") response.end("up 1\n");
  else response.writeHead(404).end();
};

async function listen(t: TestContext, server: Server): Promise<number> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function temporaryDirectory(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), "etcdctl-http-"));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

test("a server without TLS returns its page and its time", async (t) => {
  const port = await listen(t, createPlain(page));
  const endpoints = [`127.0.0.1:${port}`];
  // The Date header has whole seconds.
  const beforeMs = Date.now() - 1_000;
  const response = await fetchPage({ endpoints }, { path: "/metrics", timeoutMs });
  assert.equal(response.status, 200);
  assert.equal(response.text, "up 1\n");
  const dateMs = response.date?.getTime() ?? 0;
  assert.ok(dateMs >= beforeMs && dateMs <= Date.now());
  assert.equal(response.certificate, undefined);
  const missing = await fetchPage({ endpoints }, { path: "/nothing", timeoutMs });
  assert.equal(missing.status, 404);
});

test("a server at a unix socket is reached there", async (t) => {
  const path = join(await temporaryDirectory(t), "etcd.sock");
  const server = createPlain(page).listen(path);
  await once(server, "listening");
  t.after(() => server.close());
  const endpoints = [`unix://${path}`];
  assert.equal((await fetchPage({ endpoints }, { path: "/metrics", timeoutMs })).text, "up 1\n");
});

test("a certificate is checked by address and by name, and its expiry is returned", async (t) => {
  const directory = await temporaryDirectory(t);
  const ca = new RsaCa(directory);
  await ca.writeCa();
  const { cert, key } = await ca.issue("server", { dns: ["localhost"], ip: ["127.0.0.1"] });
  const files = { cert: await readFile(cert), key: await readFile(key) };
  const port = await listen(t, createSecure(files, page));
  const tls = { caFile: ca.caFile };
  for (const host of ["127.0.0.1", "localhost"]) {
    const endpoints = [`https://${host}:${port}`];
    const response = await fetchPage({ endpoints, tls }, { path: "/metrics", timeoutMs });
    assert.equal(response.text, "up 1\n");
    assert.ok((response.certificate?.end.getTime() ?? 0) > Date.now());
    await assert.rejects(fetchPage({ endpoints }, { path: "/metrics", timeoutMs }), /certificate/);
  }
});
