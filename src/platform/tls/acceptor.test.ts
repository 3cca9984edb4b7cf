import assert from "node:assert/strict";
import { createPublicKey } from "node:crypto";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { ManualClock } from "../base/testing/manual-clock.ts";
import type { AcceptorOptions } from "./acceptor.ts";
import { issueCertificate } from "./issue-certificate.ts";
import { handshakesPerTick } from "./limits.ts";
import { aroundNow, type IssuedFiles, TestCa } from "./testing/test-ca.ts";
import { openReloader, openTlsPort, readGreeting } from "./testing/tls-port.ts";

/** A port that requires client certificates signed by its CA. */
async function guarded(t: TestContext, options: Partial<AcceptorOptions> = {}) {
  const testCa = await TestCa.create(t);
  const { cert, key } = await testCa.issue("server");
  const files = { cert, key, caBundle: testCa.caFile };
  const reloader = await openReloader(t, files, { requiresClientCert: true });
  const port = await openTlsPort(t, reloader, { requiresClientCert: true, ...options });
  const ca = await readFile(testCa.caFile);
  const as = async (client: IssuedFiles) =>
    readGreeting(port.port, { ca, cert: await readFile(client.cert), key: await readFile(client.key) });
  return { testCa, ...port, ca, as };
}

test("clients with a certificate from the CA are accepted, others are logged by name", async (t) => {
  const { testCa, log, port, ca, as, accepted } = await guarded(t);
  assert.equal(await as(await testCa.issue("alice")), "hello");
  assert.equal(accepted[0]?.authorized, true);

  assert.equal(await readGreeting(port, { ca }), "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED");
  await log.matching(/the remote side presented no certificate, but one is required/);

  const stranger = await (await TestCa.createIn(testCa.directory, "other")).issue("bob");
  assert.notEqual(await as(stranger), "hello");
  await log.matching(
    /rejected connection on client endpoint .*the remote certificate \(CN=bob\) was signed by CN=other, which is not among the CAs in \S+test-CA\.pem/,
  );
});

test("unusable certificates are logged with the reason", async (t) => {
  const { testCa, log, as } = await guarded(t);
  const { from, to } = aroundNow();
  const hourMs = 3_600_000;
  const old = { from: new Date(from.getTime() - hourMs), to: new Date(from.getTime() + 1_000) };
  const coming = { from: to, to: new Date(to.getTime() + hourMs) };
  assert.notEqual(await as(await testCa.issue("old", old)), "hello");
  await log.matching(/\(CN=old\) expired on .*the system time is/);
  assert.notEqual(await as(await testCa.issue("coming", coming)), "hello");
  await log.matching(/\(CN=coming\) is valid only from /);
  assert.notEqual(await as(await testCa.issue("server-only", { usages: ["serverAuth"] })), "hello");
  await log.matching(/\(CN=server-only\) lacks clientAuth in its extended key usage/);
});

test("a certificate without usages may be used", async (t) => {
  const { testCa, as } = await guarded(t);
  assert.equal(await as(await testCa.issue("any", { usages: [] })), "hello");
});

test("if names are configured, only these are accepted", async (t) => {
  const byCommonName = await guarded(t, { allowed: { commonNames: ["a", "b"], hostnames: [] } });
  assert.equal(await byCommonName.as(await byCommonName.testCa.issue("b")), "hello");
  assert.notEqual(await byCommonName.as(await byCommonName.testCa.issue("c")), "hello");
  await byCommonName.log.matching(/the certificate's CN is \\"c\\"; allowed: a, b/);

  const byHost = await guarded(t, { allowed: { commonNames: [], hostnames: ["x.a.test"] } });
  const hosts = ["*.a.test"];
  assert.equal(await byHost.as(await byHost.testCa.issue("b", { hosts })), "hello");
  assert.notEqual(await byHost.as(await byHost.testCa.issue("c")), "hello");
  await byHost.log.matching(/the certificate is valid for localhost, 127\.0\.0\.1; allowed hostnames: x\.a/);
});

test("a peer's source IP must match a SAN in its certificate", async (t) => {
  const names = {
    addressesOf: async (name: string) => {
      if (name === "silent.test") await new Promise(() => {});
      return name === "here.test" ? ["127.0.0.1"] : ["10.0.0.9"];
    },
    namesOf: () => ["short", "m1.cluster.test."],
  };
  const { testCa, log, as } = await guarded(t, { names, side: "peer" });
  for (const hosts of [["127.0.0.1"], ["silent.test", "here.test"], ["*.cluster.test"], ["*.test"], []]) {
    const name = `member ${hosts}`.replaceAll("*", "any");
    assert.equal(await as(await testCa.issue(name, { hosts })), "hello", name);
  }
  for (const hosts of [["10.0.0.1"], ["there.test", "10.0.0.1"], ["*.other.test"]]) {
    const name = `stranger ${hosts}`.replaceAll("*", "any");
    assert.notEqual(await as(await testCa.issue(name, { hosts })), "hello", name);
  }
  await log.matching(
    /on peer endpoint .*source IP 127\.0\.0\.1 does not match the certificate, which is valid for 10\.0\.0\.1/,
  );
});

/** The session of a connection on which the server has sent `hello`. */
async function sessionWith(options: ConnectionOptions): Promise<Buffer> {
  const socket = connectTls(options);
  const session = once(socket, "session");
  const [[first], [hello]] = await Promise.all([session, once(socket, "data")]);
  assert.equal(String(hello), "hello");
  socket.destroy();
  return first as Buffer;
}

test("clients that try to resume a session are verified again", async (t) => {
  const { testCa, ca, port } = await guarded(t);
  const client = await testCa.issue("client");
  const files = { ca, cert: await readFile(client.cert), key: await readFile(client.key) };
  for (const maxVersion of ["TLSv1.3", "TLSv1.2"] as const) {
    const own = { port, host: "127.0.0.1", servername: "localhost", ...files, maxVersion };
    const socket = connectTls({ ...own, session: await sessionWith(own) });
    const [hello] = await once(socket, "data");
    assert.equal(String(hello), "hello", maxVersion);
    assert.equal(socket.isSessionReused(), false, maxVersion);
    socket.destroy();
  }
});

test("clients of all sorts are served: old TLS, no SNI, no ALPN", async (t) => {
  const { testCa, ca, port } = await guarded(t);
  const client = await testCa.issue("client");
  const own = { ca, cert: await readFile(client.cert), key: await readFile(client.key) };
  assert.equal(await readGreeting(port, { ...own, maxVersion: "TLSv1.2" }), "hello");
  assert.equal(await readGreeting(port, { ...own, ALPNProtocols: ["h2"] }), "hello");
  assert.equal(await readGreeting(port, { ...own, ALPNProtocols: ["http/1.1"] }), "hello");
  const unnamed = { ...own, servername: "", checkServerIdentity: () => undefined };
  assert.equal(await readGreeting(port, unnamed), "hello");
});

test("connections without TLS are logged once, silent ones not at all", async (t) => {
  const { port, log } = await guarded(t);
  for (const sent of ["", "GET / HTTP/1.1\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"]) {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => {});
    socket.resume();
    socket.end(sent);
    await once(socket, "close");
  }
  await log.matching(/sent plain HTTP to a TLS port/);
  await log.matching(/PRI|is not TLS/);
  assert.equal(log.lines.length, 2, log.lines.join("\n"));
});

test("stalled handshakes delay no other client and are aborted (GHSA-6vch-q96h-7gc3)", async (t) => {
  const clock = new ManualClock(Date.now());
  const atOnceMax = 200;
  const { testCa, as, log, port, connections } = await guarded(t, { clock, atOnceMax });
  const stalled = Array.from({ length: atOnceMax }, () => {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => {});
    return socket;
  });
  await Promise.all(stalled.map((socket) => once(socket, "connect")));
  const served = as(await testCa.issue("alice"));
  while (connections() <= atOnceMax) await clock.yield();
  for (let begun = 0; begun < atOnceMax; begun += handshakesPerTick) await clock.yield();
  // While others wait, a handshake may take one second.
  await clock.advance(1_000);
  assert.equal(await served, "hello");
  await log.matching(/TLS handshake timed out after 1000 ms/);
  for (const socket of stalled) socket.destroy();
});

test("clients get the issuers that they may lack, and not the root", async (t) => {
  const testCa = await TestCa.create(t);
  const root = await readFile(testCa.caFile);
  const between = await testCa.issue("between", { isCa: true, hosts: [], usages: [] });
  const issuer = { subject: [["CN", "between"]], privateKey: between.privateKey } as const;
  const { cert, key, privateKey } = await testCa.issue("server");
  const request = { ...aroundNow(), hosts: ["localhost"], publicKey: createPublicKey(privateKey) };
  const below = await issueCertificate({ ...request, subject: [["CN", "server"]] }, issuer);
  const both = join(testCa.directory, "both.pem");
  await writeFile(both, [testCa.certificate, between.certificate].join(""));
  /** The result for a client that trusts no CA. */
  const shownBy = async (caBundle: string) => {
    const reloader = await openReloader(t, { cert, key, caBundle }, { requiresClientCert: true });
    const { port } = await openTlsPort(t, reloader);
    assert.equal(await readGreeting(port, { ca: root }), "hello");
    return readGreeting(port, { ca: [] });
  };
  assert.equal(await shownBy(testCa.caFile), "UNABLE_TO_VERIFY_LEAF_SIGNATURE");
  await writeFile(cert, below.toString());
  assert.equal(await shownBy(both), "UNABLE_TO_GET_ISSUER_CERT_LOCALLY");
});
