import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { type TestContext, test } from "node:test";
import { connect as connectTls } from "node:tls";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { openListener, startReading } from "../host/index.ts";
import { deriveMachineSerial, TlsAcceptor } from "../tls/index.ts";
import { type IssuedFiles, TestCa } from "../tls/testing/test-ca.ts";
import { revocationList } from "../tls/testing/test-revocations.ts";
import { LogLines, openReloader, readGreeting } from "../tls/testing/tls-port.ts";
import { findVerifiedNames } from "../x509/index.ts";
import { IoThreads } from "./io-threads.ts";
import { idleThreadMs, restartDelayMs } from "./limits.ts";
import type { Transport } from "./messages.ts";
import type { ThreadPlan } from "./plan.ts";
import { until } from "./testing/keep-running.ts";
import { ThreadSocket } from "./thread-socket.ts";

interface PortOptions {
  readonly plan?: ThreadPlan;
  readonly transport?: Transport;
  readonly tls?: TlsAcceptor;
  /** By default it sends `hello`, then returns what it gets. */
  readonly serve?: (socket: Duplex) => void;
}

function greetAndEcho(socket: Duplex): void {
  socket.write("hello");
  socket.pipe(socket);
}

async function openPort(t: TestContext, options: PortOptions = {}) {
  const { plan = { threadsMax: 1, mainConnections: 0, threadConnections: 1 }, tls, serve = greetAndEcho } = options;
  const [clock, log] = [new ManualClock(), new LogLines()];
  const accepted: Duplex[] = [];
  const errors: unknown[] = [];
  const accept = (socket: Duplex): void => {
    accepted.push(socket.on("error", () => socket.destroy()));
    serve(socket);
  };
  const threads = new IoThreads({ plan, tls, accept, clock, logger: log, onInternalError: (e) => errors.push(e) });
  const state = { transport: options.transport ?? "plain" };
  const onConnection = (socket: Socket): void => {
    if (threads.take(socket, state.transport)) return;
    startReading(socket);
    accept(socket);
  };
  const listener = await openListener("http://127.0.0.1:0", { setting: "test", onConnection, pauseOnConnect: true });
  t.after(async () => {
    for (const socket of accepted) socket.destroy();
    await Promise.all([listener.close(), threads.stop()]);
  });
  const dial = (): Socket => connect(listener.port, "127.0.0.1").on("error", () => {});
  const greeted = async (): Promise<Socket> => {
    const socket = dial();
    await once(socket, "data");
    return socket;
  };
  const countStarts = () => log.lines.filter((line) => line.startsWith("started")).length;
  return { port: listener.port, threads, state, clock, log, accepted, errors, dial, greeted, countStarts };
}

/** Unlike `once`, also after an error. */
const closed = (socket: Duplex) => new Promise((resolve) => (socket.closed ? resolve(0) : socket.on("close", resolve)));

/** A port that requires client certificates and has a CRL. */
async function openSecurePort(t: TestContext, transport: Transport = "tls") {
  const testCa = await TestCa.create(t);
  const server = await testCa.issue("server");
  const files = { cert: server.cert, key: server.key, caBundle: join(testCa.directory, "trusted") };
  const revoked = join(testCa.directory, "crl");
  await copyFile(testCa.caFile, files.caBundle);
  await writeFile(revoked, revocationList(testCa, []));
  const clock = new ManualClock(Date.now());
  const reloader = await openReloader(t, { ...files, revoked }, { requiresClientCert: true, clock });
  const tlsLog = new LogLines();
  const rules = { requiresClientCert: true, allowed: { commonNames: [], hostnames: ["localhost"] }, protocols: ["h2"] };
  const tls = new TlsAcceptor({ ...rules, reloader, side: "client", clock, logger: tlsLog });
  const opened = await openPort(t, { tls, transport });
  const ca = await readFile(testCa.caFile);
  const as = async ({ cert, key }: IssuedFiles) => ({ ca, cert: await readFile(cert), key: await readFile(key) });
  const dialAs = async (client: IssuedFiles) => {
    const socket = connectTls({ port: opened.port, host: "127.0.0.1", ALPNProtocols: ["h2"], ...(await as(client)) });
    await once(socket, "data");
    return socket.on("error", () => {});
  };
  return { ...opened, testCa, files, revoked, reloader, tlsLog, ca, as, dialAs };
}

test("a connection of a thread has its addresses and its verified identity, with and without TLS on one port", async (t) => {
  const { testCa, dialAs, dial, accepted, port } = await openSecurePort(t, "either");
  const secure = await dialAs(await testCa.issue("alice"));
  assert.equal(secure.alpnProtocol, "h2");
  const { localPort } = secure;
  const plain = dial();
  const bytes = Buffer.concat([Buffer.from("GET"), randomBytes(3_000_000)]);
  const [fromSecure, fromPlain] = await Promise.all([secure, plain].map((socket) => socket.end(bytes).toArray()));
  assert.ok(Buffer.concat(fromSecure!).equals(bytes));
  assert.ok(Buffer.concat(fromPlain!).equals(Buffer.concat([Buffer.from("hello"), bytes])));
  const [first, second] = accepted;
  assert.ok(first instanceof ThreadSocket && second instanceof ThreadSocket);
  assert.deepEqual([first.remoteAddress, first.remotePort, first.localPort], ["127.0.0.1", localPort, port]);
  assert.deepEqual(["encrypted" in first, findVerifiedNames(first).commonNames], [true, ["alice", "test CA"]]);
  assert.deepEqual(["encrypted" in second, findVerifiedNames(second).commonNames], [false, []]);
});

test("clients that a thread rejects are logged and never served", async (t) => {
  const { testCa, port, ca, as, accepted, tlsLog } = await openSecurePort(t);
  assert.equal(await readGreeting(port, { ca }), "ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED");
  await tlsLog.matching(/"remote-addr":"127\.0\.0\.1:\d+".*presented no certificate/);
  const stranger = await (await TestCa.createIn(testCa.directory, "other")).issue("bob");
  assert.notEqual(await readGreeting(port, await as(stranger)), "hello");
  await tlsLog.matching(/\(CN=bob\) was signed by CN=other, which is not among the CAs in \S+trusted/);
  assert.notEqual(await readGreeting(port, await as(await testCa.issue("far", { hosts: ["far.test"] }))), "hello");
  await tlsLog.matching(/"dns-names":\["far\.test"\].*allowed hostnames: localhost/);
  assert.equal(accepted.length, 0);
});

test("a revocation closes the certificate's connections in a thread, and rejects new ones", async (t) => {
  const { testCa, port, as, dialAs, accepted, revoked, reloader, tlsLog } = await openSecurePort(t);
  const alice = await testCa.issue("alice");
  const [ofAlice, ofBob] = [await dialAs(alice), await dialAs(await testCa.issue("bob"))];
  const { localPort } = ofAlice;
  await writeFile(revoked, revocationList(testCa, [alice.certificate.serialNumber]));
  await reloader.reload();
  assert.deepEqual([accepted[0]!.destroyed, accepted[1]!.destroyed], [true, false]);
  await closed(ofAlice);
  await tlsLog.matching(new RegExp(`127.0.0.1:${localPort}".*"dns-names":\\["localhost"\\].*is revoked`));
  assert.notEqual(await readGreeting(port, await as(alice)), "hello");
  assert.equal(accepted.length, 2);
  ofBob.write("still");
  assert.equal(String(await once(ofBob, "data")), "still");
});

test("a revoked machine is disconnected in a thread, and rejected with a certificate that it gets later", async (t) => {
  const { testCa, port, as, dialAs, accepted, revoked, reloader, tlsLog } = await openSecurePort(t);
  const [lost, successor] = ["m1/000000000000000a", "m1/000000000000000b"];
  const issue = (name: string, machineId: string) => testCa.issue(name, { subject: [["OU", machineId]] });
  const ofLost = await dialAs(await issue("first", lost));
  await dialAs(await issue("successor", successor));
  await writeFile(revoked, revocationList(testCa, [deriveMachineSerial(lost)]));
  await reloader.reload();
  assert.deepEqual([accepted[0]!.destroyed, accepted[1]!.destroyed], [true, false]);
  await closed(ofLost);
  await tlsLog.matching(/the machine m1\/0+a is revoked/);
  assert.notEqual(await readGreeting(port, await as(await issue("later", lost))), "hello");
});

test("the first handshake after a reload uses the new certificate and the new CAs", async (t) => {
  const { testCa, port, as, dialAs, files, reloader } = await openSecurePort(t);
  const alice = await testCa.issue("alice");
  const ofOldCa = await dialAs(alice);
  const otherCa = await TestCa.createIn(testCa.directory, "other");
  const renewed = await testCa.issue("server");
  await copyFile(otherCa.caFile, files.caBundle);
  await reloader.reload();
  await closed(ofOldCa);
  assert.notEqual(await readGreeting(port, await as(alice)), "hello");
  const socket = await dialAs(await otherCa.issue("bob"));
  assert.equal(socket.getPeerX509Certificate()?.serialNumber, renewed.certificate.serialNumber);
});

test("threads start only when the connections call for them, and stop when they are idle", async (t) => {
  const plan = { threadsMax: 2, mainConnections: 2, threadConnections: 2 };
  const { greeted, accepted, countStarts, clock, log } = await openPort(t, { plan });
  const clients: Socket[] = [];
  const starts: number[] = [];
  for (let count = 0; count < 8; count++) {
    clients.push(await greeted());
    starts.push(countStarts());
  }
  assert.deepEqual(starts, [0, 0, 1, 1, 2, 2, 2, 2]);
  assert.equal(accepted.filter((socket) => socket instanceof ThreadSocket).length, 6);
  assert.equal(clock.pendingTimers, 0);
  for (const client of clients.slice(2)) client.destroy();
  await until(() => clock.pendingTimers === 2);
  const late = await greeted();
  await clock.advance(idleThreadMs);
  await log.matching(/stopped an idle I\/O thread {"threads":1}/);
  late.write("still");
  assert.equal(String(await once(late, "data")), "still");
  clients[0]!.destroy();
  await closed(accepted[0]!);
  await greeted();
  assert.ok(!(accepted.at(-1) instanceof ThreadSocket));
});

test("a crash closes the thread's connections; the main thread serves until another may start", async (t) => {
  const { greeted, dial, state, accepted, errors, clock, log } = await openPort(t);
  const client = await greeted();
  // TLS without certificates is a bug of the caller, which the thread does not survive.
  state.transport = "tls";
  await Promise.all([closed(dial()), closed(client), closed(accepted[0]!)]);
  await log.matching(/an I\/O thread crashed/);
  assert.equal(errors.length, 1);
  state.transport = "plain";
  await greeted();
  assert.ok(!(accepted[1] instanceof ThreadSocket));
  await clock.advance(restartDelayMs);
  await greeted();
  assert.ok(accepted[2] instanceof ThreadSocket);
});

test("a socket that cannot be moved is left to the caller", async (t) => {
  const { threads, greeted, log } = await openPort(t);
  const used = await greeted();
  assert.equal(threads.take(used, "plain"), false);
  await log.matching(/cannot pass a connection to an I\/O thread/);
  used.write("still");
  assert.equal(String(await once(used, "data")), "still");
});

test("a stop sends the last output, and closes connections and unfinished handshakes", async (t) => {
  const { testCa, threads, dial, dialAs, accepted, errors } = await openSecurePort(t);
  const silent = dial();
  await once(silent, "connect");
  const client = await dialAs(await testCa.issue("alice"));
  const rest: Buffer[] = [];
  client.on("data", (chunk: Buffer) => rest.push(chunk));
  accepted[0]!.write("good");
  accepted[0]!.write("bye");
  await Promise.all([threads.stop(), closed(silent), closed(client), closed(accepted[0]!)]);
  assert.equal(Buffer.concat(rest).toString(), "goodbye");
  assert.deepEqual(errors, []);
});

test("Node's HTTP server closes a thread's connection after its last response, and when it is idle", async (t) => {
  const body = "x".repeat(2_000_000);
  const options = { keepAliveTimeout: 1, keepAliveTimeoutBuffer: 0 };
  const server = createServer(options, (_request, response) => response.end(body));
  const { dial, accepted } = await openPort(t, { serve: (socket) => server.emit("connection", socket) });
  for (const connection of ["close", "keep-alive"]) {
    const client = dial();
    // The client does not close its side.
    client.allowHalfOpen = true;
    client.write(`GET / HTTP/1.1\r\nHost: a\r\nConnection: ${connection}\r\n\r\n`);
    const chunks: Buffer[] = [];
    client.on("data", (chunk: Buffer) => chunks.push(chunk));
    await once(client, "end");
    assert.ok(Buffer.concat(chunks).toString().endsWith(`\r\n\r\n${body}`), connection);
    await closed(accepted.at(-1)!);
    client.destroy();
  }
});
