// Handshakes between the acceptor and the dialer with chains that OpenSSL and Go judge differently.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { RealClock } from "../host/index.ts";
import { findVerifiedNames } from "../x509/index.ts";
import { createCa, createEntity, type EntityOptions, type TestEntity } from "../x509/testing/test-entity.ts";
import { extension, hex, keyUsage, sans } from "../x509/testing/write-certificate.ts";
import { TlsDialer } from "./dialer.ts";
import { issueRevocationList } from "./issue-revocation-list.ts";
import { aroundNow } from "./testing/test-ca.ts";
import { LogLines, openReloader, openTlsPort } from "./testing/tls-port.ts";
import { watchValidity } from "./validity.ts";

interface Side {
  /** The leaf first. */
  readonly sent: readonly TestEntity[];
  readonly trusted: readonly TestEntity[];
  readonly crl?: Buffer;
}

async function openSide(t: TestContext, { sent, trusted, crl }: Side) {
  const directory = await mkdtemp(join(tmpdir(), "chains-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const bundle = (entities: readonly TestEntity[]) => entities.map(({ x509 }) => x509).join("");
  const key = sent[0]!.privateKey.export({ type: "pkcs8", format: "pem" });
  const contents = Object.entries({ cert: bundle(sent), key, caBundle: bundle(trusted), ...(crl && { revoked: crl }) });
  for (const [name, content] of contents) await writeFile(join(directory, name), content);
  const paths = Object.fromEntries(contents.map(([name]) => [name, join(directory, name)]));
  return { paths, reloader: await openReloader(t, paths, { requiresClientCert: true }) };
}

/** `outcome` is `hello`, or why either side has rejected the other. */
async function shakeHands(t: TestContext, sides: { readonly server: Side; readonly client: Side }) {
  const [server, client] = [await openSide(t, sides.server), await openSide(t, sides.client)];
  const { port, log, accepted } = await openTlsPort(t, server.reloader, { requiresClientCert: true });
  const allowed = { commonNames: [], hostnames: [] };
  const dialer = new TlsDialer({ reloader: client.reloader, isUnverified: false, allowed, clock: new RealClock() });
  const socket = dialer.connect({ host: "127.0.0.1", port });
  t.after(() => socket.destroy());
  const outcome = await new Promise<string>((resolve) => {
    const logged = () => resolve(log.matching(/rejected connection/));
    socket.on("data", (chunk) => resolve(String(chunk))).on("end", logged);
    socket.on("error", ({ message }) => (message.startsWith("tls: ") ? resolve(message) : logged()));
  });
  return { outcome, accepted, socket, server };
}

const here = sans(["IP:127.0.0.1"]);
const root = createCa("root");
const leafOf = (issuer: TestEntity, options: EntityOptions = {}) =>
  createEntity("leaf", { issuer, serial: 99, ...options, extensions: [here, ...(options.extensions ?? [])] });

function revoke(issuer: TestEntity, serial: number): Buffer {
  const { from, to: nextUpdate } = aroundNow();
  const revoked = [{ serialNumber: serial.toString(16).padStart(2, "0"), at: from }];
  const ca = { certificate: issuer.x509, privateKey: issuer.privateKey };
  return issueRevocationList(ca, { revoked, number: 1, from, nextUpdate });
}

test("chains that only Go accepts work in both directions", async (t) => {
  const middle = createCa("middle", { issuer: root });
  const lower = createCa("lower", { issuer: middle });
  const weak = generateKeyPairSync("rsa", { modulusLength: 1024 });
  const sides: Record<string, Side> = {
    "no digitalSignature": { sent: [leafOf(root, { extensions: [keyUsage(0x30)] })], trusted: [root] },
    "nsCertType server": {
      sent: [leafOf(root, { extensions: [extension("2.16.840.1.113730.1.1", hex("03020640"))] })],
      trusted: [root],
    },
    "the subject of its CA": { sent: [createEntity("root", { issuer: root, extensions: [here] })], trusted: [root] },
    "an intermediate CA without its root": { sent: [leafOf(middle)], trusted: [middle] },
    "issuers out of order, and a stranger": {
      sent: [leafOf(lower), middle, createCa("other"), lower],
      trusted: [root],
    },
    "RSA with 1024 bits": { sent: [leafOf(root, { keys: weak })], trusted: [root] },
  };
  for (const [name, side] of Object.entries(sides)) {
    assert.equal((await shakeHands(t, { server: side, client: side })).outcome, "hello", name);
  }
});

test("a chain that only OpenSSL accepts is rejected in both directions", async (t) => {
  const good = { sent: [leafOf(root)], trusted: [root] };
  const bad = { sent: [leafOf(root, { serial: -1 })], trusted: [root] };
  assert.match((await shakeHands(t, { server: good, client: bad })).outcome, /^rejected .*negative serial number/);
  assert.match((await shakeHands(t, { server: bad, client: good })).outcome, /^tls: .*negative serial number/);
});

test("a server logs that its own certificate is malformed or weak, with the file", async (t) => {
  const weak = { keys: generateKeyPairSync("rsa", { modulusLength: 1024 }) };
  const cases = [
    [{ serial: -1 }, /is malformed and will be rejected .*own\.crt.*negative serial number/],
    [weak, /has an RSA key of less than 2048 bits .*own\.crt/],
  ] as const;
  for (const [options, expected] of cases) {
    const { reloader } = await openSide(t, { sent: [leafOf(root, options)], trusted: [root] });
    const [files, logger] = [{ cert: { setting: "--cert-file", path: "own.crt" } }, new LogLines()];
    watchValidity(files, reloader, { isMember: false, clock: new RealClock(), logger, report() {} }).cancel();
    assert.match(logger.lines.join("\n"), expected);
  }
});

test("the names of a client are those of its verified chain, whatever else it sends", async (t) => {
  const admin = createCa("admin");
  const client = { sent: [leafOf(root), createCa("root", { issuer: admin }), admin], trusted: [root] };
  const { accepted } = await shakeHands(t, { server: { sent: [leafOf(root)], trusted: [root] }, client });
  assert.deepEqual(findVerifiedNames(accepted[0]!).commonNames, ["leaf", "root"]);
});

test("a revoked CA is rejected wherever it is: sent, trusted, or above a trusted one", async (t) => {
  const middle = createCa("middle", { issuer: root, serial: 7 });
  const lower = createCa("lower", { issuer: middle, serial: 8 });
  const own = { sent: [leafOf(root)], crl: revoke(root, 7) };
  const cases = [
    { sent: [leafOf(middle), middle], trusted: [root] },
    { sent: [leafOf(middle)], trusted: [root, middle] },
    { sent: [leafOf(lower)], trusted: [root, middle, lower] },
  ];
  for (const { sent, trusted } of cases) {
    const [checking, revoked] = [
      { ...own, trusted },
      { sent, trusted: [root] },
    ];
    assert.match(
      (await shakeHands(t, { server: checking, client: revoked })).outcome,
      /^rejected .*number 7 is revoked/,
    );
    assert.match((await shakeHands(t, { server: revoked, client: checking })).outcome, /^tls: .*number 7 is revoked/);
  }
});

test("a trusted CA is not revoked by another issuer's serial number, or if it was issued again", async (t) => {
  const keys = generateKeyPairSync("ed25519");
  const [middle, again] = [7, 8].map((serial) => createCa("middle", { issuer: root, serial, keys })) as [
    TestEntity,
    TestEntity,
  ];
  const cases = [
    { issuer: root, trusted: [root], crl: revoke(root, 1) },
    { issuer: middle, trusted: [root, middle], crl: revoke(createCa("other"), 7) },
    { issuer: middle, trusted: [root, middle, again], crl: revoke(root, 7) },
  ];
  for (const { issuer, trusted, crl } of cases) {
    const client = { sent: [leafOf(issuer)], trusted: [root] };
    assert.equal((await shakeHands(t, { server: { sent: [leafOf(root)], trusted, crl }, client })).outcome, "hello");
  }
});

test("revoking an intermediate CA closes the connections below it", async (t) => {
  const middle = createCa("middle", { issuer: root, serial: 7 });
  const { outcome, socket, server } = await shakeHands(t, {
    server: { sent: [leafOf(root)], trusted: [root], crl: revoke(root, 50) },
    client: { sent: [leafOf(middle), middle], trusted: [root] },
  });
  assert.equal(outcome, "hello");
  await writeFile(server.paths.revoked!, revoke(root, 7));
  await Promise.all([once(socket, "close"), server.reloader.reload()]);
});
