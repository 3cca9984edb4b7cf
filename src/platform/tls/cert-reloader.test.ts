import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { copyFile, mkdir, readFile, rename, rm, symlink, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { connect } from "node:tls";
import { requireUpstream } from "../../../test/support/upstream.ts";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { TestCa } from "./testing/test-ca.ts";
import { revocationList } from "./testing/test-revocations.ts";
import { LogLines, openReloader, openTlsPort, readGreeting } from "./testing/tls-port.ts";

const again = /reloaded the TLS files/;

test("files that are replaced one after another are used once they match", async (t) => {
  const testCa = await TestCa.create(t);
  const [first, second] = [await testCa.issue("first"), await testCa.issue("second")];
  const logger = new LogLines();
  const reloader = await openReloader(t, { cert: first.cert, key: first.key }, { logger });
  const { port } = await openTlsPort(t, reloader);
  const ca = await readFile(testCa.caFile);
  assert.equal(await readGreeting(port, { ca }), "hello");

  await rename(second.cert, first.cert);
  await reloader.reload();
  await logger.matching(/the old ones stay in use.*first\.key .*the key does not match the certificate in/);
  assert.equal(reloader.current.identity?.leaf.subject, "CN=first");
  assert.equal(await readGreeting(port, { ca }), "hello");

  await rename(second.key, first.key);
  await logger.matching(again);
  assert.equal(reloader.current.identity?.leaf.subject, "CN=second");
  assert.equal(await readGreeting(port, { ca }), "hello");
});

test("a symlink that is switched to another directory is detected, as when Kubernetes updates a secret", async (t) => {
  const ca = await TestCa.create(t);
  const { directory } = ca;
  for (const name of ["first", "second"]) {
    const { cert, key } = await ca.issue(name);
    await mkdir(join(directory, name));
    await rename(cert, join(directory, name, "tls.crt"));
    await rename(key, join(directory, name, "tls.key"));
  }
  await symlink("first", join(directory, "..data"));
  await symlink("..data/tls.crt", join(directory, "tls.crt"));
  await symlink("..data/tls.key", join(directory, "tls.key"));
  const logger = new LogLines();
  const files = { cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
  const reloader = await openReloader(t, files, { logger });
  await symlink("second", join(directory, "..data_tmp"));
  await rename(join(directory, "..data_tmp"), join(directory, "..data"));
  await logger.matching(again);
  assert.equal(reloader.current.identity?.leaf.subject, "CN=second");
});

test("an incomplete or missing file changes nothing", async (t) => {
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("server");
  const logger = new LogLines();
  const reloader = await openReloader(t, { cert, key }, { logger });
  const before = reloader.server;
  await copyFile(cert, `${cert}.whole`);
  await truncate(cert, 100);
  await reloader.reload();
  await logger.matching(/the old ones stay in use.*server\.crt .*the PEM block is truncated/);
  await rm(cert);
  await reloader.reload();
  await logger.matching(/the old ones stay in use.*server\.crt .*no such file/);
  assert.equal(reloader.server, before);
  await rename(`${cert}.whole`, cert);
  await logger.matching(again);
  assert.notEqual(reloader.server, before);
});

test("a revoked client is disconnected within a second and rejected from then on; others stay", async (t) => {
  const testCa = await TestCa.create(t);
  const { cert, key } = await testCa.issue("server");
  const [good, bad] = [await testCa.issue("good"), await testCa.issue("bad")];
  const revoked = join(testCa.directory, "revoked.crl");
  await writeFile(revoked, revocationList(testCa, []));
  const files = { cert, key, caBundle: testCa.caFile, revoked };
  const clock = new ManualClock(Date.now());
  const reloader = await openReloader(t, files, { requiresClientCert: true, clock });
  const { port, log, accepted } = await openTlsPort(t, reloader, { requiresClientCert: true });
  const ca = await readFile(testCa.caFile);
  const open = async ({ cert, key }: { readonly cert: string; readonly key: string }) => {
    const own = { ca, cert: await readFile(cert), key: await readFile(key) };
    const socket = connect({ port, host: "127.0.0.1", servername: "localhost", ...own });
    socket.on("error", () => {});
    await once(socket, "data");
    return socket;
  };
  const [kept, cut] = [await open(good), await open(bad)];
  const isOver = once(cut, "close");
  await writeFile(revoked, revocationList(testCa, ["05", bad.certificate.serialNumber]));
  const stepMs = 100;
  while (clock.monotonicMs() + stepMs < 1_000) {
    await clock.advance(stepMs);
    // The next poll is scheduled when this one has finished.
    while (clock.pendingTimers === 0) await clock.yield();
  }
  await isOver;
  await log.matching(/the certificate with serial number \w+ is revoked/);
  assert.equal(kept.destroyed, false);
  assert.equal(accepted.filter((socket) => !socket.destroyed).length, 1);
  const own = { ca, cert: await readFile(bad.cert), key: await readFile(bad.key) };
  assert.notEqual(await readGreeting(port, own), "hello");
  kept.destroy();
});

test("the removal of a CA closes its connections, also without a CRL; others stay", async (t) => {
  const old = await TestCa.create(t);
  const next = await TestCa.createIn(old.directory, "next");
  const { cert, key } = await next.issue("server");
  const [caBundle, ca] = [join(old.directory, "trusted"), await readFile(next.caFile)];
  await writeFile(caBundle, `${ca}${old.certificate}`);
  const reloader = await openReloader(t, { cert, key, caBundle }, { requiresClientCert: true });
  const { port, log, accepted } = await openTlsPort(t, reloader, { requiresClientCert: true });
  for (const client of [await old.issue("alice"), await next.issue("bob")]) {
    const own = { ca, cert: await readFile(client.cert), key: await readFile(client.key) };
    const socket = connect({ port, host: "127.0.0.1", servername: "localhost", ...own }).on("error", () => {});
    t.after(() => socket.destroy());
    await once(socket, "data");
  }
  const listClosed = () => accepted.map(({ destroyed }) => destroyed);
  await reloader.reload();
  assert.deepEqual(listClosed(), [false, false]);
  await writeFile(caBundle, ca);
  await reloader.reload();
  assert.deepEqual(listClosed(), [true, false]);
  await log.matching(/the CA of the certificate is no longer among the CAs in \S+trusted/);
});

test("CRLs made by openssl are read, as DER and as PEM", async (t) => {
  const program = requireUpstream(t, "openssl");
  if (program === undefined) return;
  const testCa = await TestCa.create(t);
  const { directory } = testCa;
  const { cert, key, certificate } = await testCa.issue("server");
  const config = join(directory, "ca.cnf");
  await writeFile(join(directory, "index.txt"), "");
  await writeFile(
    config,
    `[ca]\ndefault_ca=a\n[a]\ndatabase=${directory}/index.txt\ndefault_md=sha256\ndefault_crl_days=1\n`,
  );
  const caKey = join(directory, "ca.key");
  await writeFile(caKey, testCa.issuer.privateKey.export({ type: "pkcs8", format: "pem" }));
  const openssl = (...args: string[]) => execFileSync(program, args, { stdio: "pipe" });
  const ca = ["-config", config, "-keyfile", caKey, "-cert", testCa.caFile];
  openssl("ca", ...ca, "-revoke", cert);
  const pem = join(directory, "crl.pem");
  openssl("ca", ...ca, "-gencrl", "-out", pem);
  const der = join(directory, "crl.der");
  openssl("crl", "-in", pem, "-outform", "der", "-out", der);
  for (const revoked of [pem, der]) {
    const reloader = await openReloader(t, { cert, key, revoked });
    assert.deepEqual([...reloader.current.revoked!.serials.keys()], [certificate.serialNumber]);
    assert.ok(reloader.current.revoked!.nextUpdate!.getTime() > Date.now());
  }
});
