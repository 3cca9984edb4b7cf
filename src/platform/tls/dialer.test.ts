import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import type { Agent } from "node:http";
import { request } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { createServer, type TlsOptions } from "node:tls";
import { RealClock } from "../host/index.ts";
import { TlsDialer } from "./dialer.ts";
import { aroundNow, type IssuedFiles, TestCa } from "./testing/test-ca.ts";
import { revocationList } from "./testing/test-revocations.ts";
import { openReloader } from "./testing/tls-port.ts";

/** A member that responds to every request and presents this certificate. */
async function memberWith(t: TestContext, own: IssuedFiles, options: TlsOptions = {}) {
  const files = { cert: await readFile(own.cert), key: await readFile(own.key) };
  const server = createServer({ ...files, ...options }, (socket) => {
    socket.on("error", () => {});
    socket.on("data", () => socket.end("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n"));
  });
  server.on("tlsClientError", () => {});
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** `200`, or why the request failed. */
function fetchStatus(agent: Agent, port: number, host = "localhost"): Promise<string> {
  return new Promise((resolve) => {
    const lookup = (_: string, __: object, found: (...result: unknown[]) => void) =>
      found(null, [{ address: "127.0.0.1", family: 4 }]);
    const call = request({ agent, host, port, lookup: lookup as never }, (response) => {
      response.resume();
      resolve(String(response.statusCode));
    });
    call.on("error", (error) => resolve(error.message));
    call.end();
  });
}

test("members with a good certificate are connected to, others fail with a reason", async (t) => {
  const ca = await TestCa.create(t);
  const other = await TestCa.createIn(ca.directory, "other");
  const revoked = await ca.issue("revoked");
  const list = join(ca.directory, "revoked.crl");
  await writeFile(list, revocationList(ca, [revoked.certificate.serialNumber]));
  const { cert, key } = await ca.issue("own");
  const reloader = await openReloader(t, { cert, key, caBundle: ca.caFile, revoked: list });
  const options = {
    reloader,
    isUnverified: false,
    allowed: { commonNames: [], hostnames: [] },
    clock: new RealClock(),
  };
  const agent = new TlsDialer(options).createAgent({}, {});
  t.after(() => agent.destroy());
  const outcome = async (own: IssuedFiles, host?: string) => fetchStatus(agent, await memberWith(t, own), host);

  assert.equal(await outcome(await ca.issue("good")), "200");
  assert.match(
    await outcome(await ca.issue("good"), "m2.test"),
    /^tls: the certificate is valid for localhost, 127\.0\.0\.1, not for m2\.test$/,
  );
  assert.match(
    await outcome(await other.issue("stranger")),
    /^tls: the remote certificate \(CN=stranger\) was signed by CN=other, which is not among the CAs in \S+test-CA\.pem \(--caBundle\)$/,
  );
  assert.match(
    await outcome(await ca.issue("client-only", { usages: ["clientAuth"] })),
    /^tls: the remote certificate \(CN=client-only\) lacks serverAuth in its extended key usage$/,
  );
  const { from } = aroundNow();
  const old = { from: new Date(from.getTime() - 3_600_000), to: from };
  assert.match(await outcome(await ca.issue("old", old)), /^tls: .*\(CN=old\) expired on /);
  assert.match(await outcome(revoked), /^tls: the certificate with serial number \w+ is revoked$/);

  const trusting = new TlsDialer({ ...options, isUnverified: true }).createAgent({}, {});
  t.after(() => trusting.destroy());
  assert.equal(await fetchStatus(trusting, await memberWith(t, await other.issue("own-made"))), "200");
});
