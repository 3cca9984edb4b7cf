// The client reads PEM files with the same code as the server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { issueCertificate } from "../../platform/tls/index.ts";
import { aroundNow, newKeys, TestCa } from "../../platform/tls/testing/test-ca.ts";
import { parseEndpoint } from "./endpoint.ts";
import { httpGet } from "./http-get.ts";
import { readTlsFiles } from "./tls-files.ts";

/** An HTTPS server whose certificate was issued by an intermediate CA. */
async function startServer(t: TestContext) {
  const root = await TestCa.create(t);
  const intermediate = await root.issue("intermediate", { isCa: true, hosts: [], usages: [] });
  const { publicKey, privateKey } = newKeys();
  const leaf = await issueCertificate(
    { ...aroundNow(), subject: [["CN", "member"]], hosts: ["127.0.0.1"], usages: ["serverAuth"], publicKey },
    { subject: [["CN", "intermediate"]], privateKey: intermediate.privateKey },
  );
  const identity = {
    cert: `${leaf}${intermediate.certificate}`,
    key: privateKey.export({ type: "pkcs8", format: "pem" }),
  };
  const server = createServer(identity, (_, response) => response.end("ok")).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  const endpoint = parseEndpoint(`https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const get = async (caFile: string) =>
    (await httpGet(endpoint, { path: "/", tls: readTlsFiles({ caFile }), timeoutMs: 60_000, bodyBytesMax: 100 })).text;
  return { root, intermediate, get };
}

test("an intermediate CA is trusted without its root, and another CA of that root is not", async (t) => {
  const { root, intermediate, get } = await startServer(t);
  assert.equal(await get(root.caFile), "ok");
  assert.equal(await get(intermediate.cert), "ok");
  const sibling = await root.issue("sibling", { isCa: true, hosts: [], usages: [] });
  await assert.rejects(get(sibling.cert), /which is not among the CAs in \S+sibling\.crt$/);
});

test("a CA file may be DER or UTF-16, as for the server", async (t) => {
  const { root, get } = await startServer(t);
  for (const bytes of [root.certificate.raw, Buffer.from(`\ufeff${root.certificate}`, "utf16le")]) {
    const path = join(root.directory, "converted");
    await writeFile(path, bytes);
    assert.equal(await get(path), "ok");
  }
});

test("a key that belongs to another certificate fails with Go's message", async (t) => {
  const ca = await TestCa.create(t);
  const [one, other] = [await ca.issue("one"), await ca.issue("other")];
  assert.throws(() => readTlsFiles({ certFile: one.cert, keyFile: other.key }), {
    message: "tls: private key does not match public key",
  });
});
