import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { provideSelfSigned, renewSelfSigned } from "./self-signed.ts";
import { LogLines } from "./testing/tls-port.ts";

const dayMs = 24 * 3_600_000;

test("a member keeps its self-signed certificate and renews it after two thirds of its lifetime", async (t) => {
  const root = await mkdtemp(join(tmpdir(), "self-signed-"));
  t.after(() => rm(root, { recursive: true, force: true }));
  const clock = new ManualClock(Date.now());
  const logger = new LogLines();
  const directory = join(root, "fixtures", "client");
  const hosts = ["127.0.0.1", "localhost"];
  const options = { directory, hosts, validityYears: 1, clock, logger };
  const { cert, key } = await provideSelfSigned(options);
  const first = await readFile(cert);
  const certificate = new X509Certificate(first);
  assert.equal(certificate.subjectAltName, "IP Address:127.0.0.1, DNS:localhost");
  await provideSelfSigned(options);
  assert.deepEqual(await readFile(cert), first);

  await clock.advance(240 * dayMs);
  await provideSelfSigned(options);
  assert.deepEqual(await readFile(cert), first);
  await clock.advance(9 * dayMs);
  const timer = renewSelfSigned(options);
  await clock.advance(dayMs);
  timer.cancel();
  while (logger.lines.length < 2) await clock.yield();
  const second = await readFile(cert);
  assert.notDeepEqual(second, first);
  assert.equal(new X509Certificate(second).validFrom, certificate.validFrom, "in case the clock is ahead");

  // As after a crash between writing the two files.
  await writeFile(key, "");
  await provideSelfSigned(options);
  assert.notDeepEqual(await readFile(cert), second);
});

test("every later renewal also comes after two thirds of the lifetime, although the start stays", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "self-signed-"));
  t.after(() => rm(directory, { recursive: true, force: true }));
  const [clock, logger] = [new ManualClock(Date.now()), new LogLines()];
  const renewedOnDays: number[] = [];
  let last = "";
  for (let day = 0; day <= 1_000; day += 50) {
    const { cert } = await provideSelfSigned({ directory, hosts: ["localhost"], validityYears: 1, clock, logger });
    const current = await readFile(cert, "utf8");
    if (current !== last) renewedOnDays.push(day);
    last = current;
    await clock.advance(50 * dayMs);
  }
  assert.deepEqual(renewedOnDays, [0, 250, 500, 750, 1_000]);
});
