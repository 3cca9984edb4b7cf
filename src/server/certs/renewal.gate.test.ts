// Renewal at a member and for a proxy, in states that a running cluster rarely reaches. test/lifecycle has the rest.

import assert from "node:assert/strict";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { appendFile, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { type TestContext, test } from "node:test";
import { Ca, renewalsPerDayMax } from "../../admin/certs/ca.ts";
import { type CaState, formatTrusted, type KeyPair, listRecords } from "../../admin/certs/ca-state.ts";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { filesIn, loadCertificates, writePairs, writeTrust } from "../../admin/certs/holder-files.ts";
import { createMachineId } from "../../admin/certs/machine-id.ts";
import { createSigner, dayMs, generateKey } from "../../admin/certs/signing.ts";
import { unlimitedReservation } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { findMachineId } from "../../platform/tls/index.ts";
import type { HttpRequest } from "../../wire/http/index.ts";
import { serveProxyCertificates } from "./certify-proxy.ts";
import { findHoldMs, findRenewalMs, isValidAt } from "./lifetime.ts";
import { LocalCa } from "./local-ca.ts";
import { encodeProxyRequest, type ProxyRequest, type ProxyResponse } from "./proxy-protocol.ts";
import { renewMember } from "./renew-member.ts";

const logger = { debug() {}, info() {}, warn() {}, error() {} };

/** A member with a certificate for 30 days, as an earlier release issued it. */
async function createMember(t: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), "etcd-renewal-"));
  t.after(() => rm(directory, { recursive: true }));
  const time = { nowMs: Date.now() };
  const clock = Object.assign(new ManualClock(), { wallMs: () => time.nowMs });
  const [writer, files] = [FileWriter.forUser(), filesIn(directory, "m1")];
  const local = new LocalCa(files.caBundle[0]!, { clock, writer });
  const ca = await Ca.open(local.place, { now: new Date(time.nowMs), ifMissing: "create" });
  await writeTrust(writer, files, ca);
  await writePairs(
    writer,
    files.pairs,
    await ca.issue({ name: "m1", kind: "member", hosts: ["10.0.0.1"] }, 30 * dayMs),
  );
  ca.close();
  const host = { name: "m1", hosts: ["m1.test"], files };
  const renew = async (hasLeader: boolean) =>
    (await local.use((locked) => renewMember(locked, { host, nowMs: time.nowMs, hasLeader })))!;
  const own = async () => (await loadCertificates(files.pairs[0]!.cert))[0]!;
  const daysLeft = async () => Math.round(((await own()).validToDate.getTime() - time.nowMs) / dayMs);
  return { time, clock, files, local, renew, own, daysLeft };
}

test("a member renews only with a leader, and keeps its lifetime and hosts", async (t) => {
  const { time, renew, own, daysLeft } = await createMember(t);
  const first = await renew(true);
  assert.ok(first.renewed, "it gets a machine ID at once");
  const machineId = findMachineId(await own());
  assert.equal((await renew(true)).renewed, undefined);
  assert.deepEqual(
    [first.isDue(time.nowMs + 19 * dayMs, true), first.isDue(time.nowMs + 21 * dayMs, true)],
    [false, true],
  );
  time.nowMs += 21 * dayMs;
  assert.equal((await renew(false)).renewed, undefined);
  assert.ok((await renew(true)).renewed);
  assert.equal(await daysLeft(), 30);
  assert.match((await own()).subjectAltName!, /m1\.test.*10\.0\.0\.1.*etcd-member/);
  assert.equal(findMachineId(await own()), machineId);
});

test("an expired certificate is replaced for an hour, but not while the clock is outside the CA's lifetime", async (t) => {
  const { time, renew, daysLeft } = await createMember(t);
  const startMs = time.nowMs;
  time.nowMs = 0;
  assert.equal((await renew(false)).renewed, undefined);
  time.nowMs = startMs + 31 * dayMs;
  assert.ok((await renew(false)).renewed);
  assert.equal(await daysLeft(), 0);
  await renew(true);
  assert.equal(await daysLeft(), 365);
  time.nowMs = startMs + 3_600 * dayMs;
  const last = await renew(true);
  assert.equal(await daysLeft(), 50);
  assert.equal(last.isDue(time.nowMs + 49 * dayMs, true), false);
});

test("a bundle with another CA stays, and the certificate is still renewed", async (t) => {
  const { time, files, renew } = await createMember(t);
  await appendFile(files.caBundle[0]!, (await createSigner(new Date())).certificate);
  const before = await readFile(files.caBundle[0]!);
  time.nowMs += 21 * dayMs;
  const { problems, renewed } = await renew(true);
  assert.ok(renewed);
  assert.match(problems.join(), /ca\.crt was not issued by this CA/);
  assert.deepEqual(await readFile(files.caBundle[0]!), before);
});

test("a copy is accepted only with the key of a trusted CA", async (t) => {
  const [{ local, renew }, stranger] = [await createMember(t), await createMember(t)];
  await Promise.all([renew(true), stranger.renew(true)]);
  const [own, other] = [local.last!.state, stranger.local.last!.state];
  await assert.rejects(local.merge(JSON.stringify(other)), /not among the CAs/);
  const forged = { ...own, signing: { ...own.signing, key: other.signing.key }, next: other.signing, step: 9 };
  await assert.rejects(local.merge(JSON.stringify(forged)), /the key does not match/);
  assert.deepEqual((await local.use(async (ca) => ca.state))!, own);
});

/** Rotates a copy of the member's CA elsewhere. @returns the state after each step */
async function rotateElsewhere(t: TestContext, state: CaState): Promise<CaState[]> {
  const { local } = await createMember(t);
  await writeFile(local.path, JSON.stringify(state));
  const states = [];
  for (const step of ["introduceNext", "useNext", "dropFormer"] as const) {
    states.push((await local.use((ca) => ca[step]().then(() => ca.state)))!);
  }
  return states;
}

test("a member that missed a rotation takes the cluster's CA once it has new files, and never goes back", async (t) => {
  const { files, local, renew } = await createMember(t);
  await renew(true);
  const old = local.last!.state;
  const rotated = (await rotateElsewhere(t, old))[2]!;
  await assert.rejects(local.merge(JSON.stringify(rotated)), /not among the CAs/);
  await writeFile(files.caBundle[0]!, formatTrusted(rotated));
  const aside = await local.merge(JSON.stringify(rotated));
  assert.deepEqual([JSON.parse(await readFile(aside!, "utf8")), local.last!.state], [old, rotated]);
  assert.equal(await local.merge(JSON.stringify(rotated)), undefined);
  await writeFile(files.caBundle[0]!, formatTrusted(old));
  await assert.rejects(local.merge(JSON.stringify(old)), /holds another CA/);
});

test("a member that returns with new files before the last step of a rotation merges its copy", async (t) => {
  const { files, local, renew } = await createMember(t);
  await renew(true);
  const replaced = (await rotateElsewhere(t, local.last!.state))[1]!;
  await writeFile(files.caBundle[0]!, formatTrusted(replaced));
  assert.equal(await local.merge(JSON.stringify(replaced)), undefined);
  assert.equal(local.last!.trusted, formatTrusted(replaced));
});

test("a member that trusts an unrelated CA keeps its own as long as it trusts that too", async (t) => {
  const [{ files, local, renew }, stranger] = [await createMember(t), await createMember(t)];
  await Promise.all([renew(true), stranger.renew(true)]);
  const other = stranger.local.last!.state;
  await appendFile(files.caBundle[0]!, other.signing.certificate);
  await assert.rejects(local.merge(JSON.stringify(other)), /holds another CA/);
  assert.equal((await renew(true)).obstacle, undefined);
  await writeFile(files.caBundle[0]!, other.signing.certificate);
  assert.ok(await local.merge(JSON.stringify(other)));
  assert.equal((await renew(true)).obstacle, "other-ca");
});

test("a member certifies a proxy, but nobody else, and not without limit", async (t) => {
  const { time, clock, local } = await createMember(t);
  const state = { hasLeader: true };
  const serve = serveProxyCertificates({ ca: local, clock, logger, hasLeader: () => state.hasLeader });
  const issue = async (name: string, kind: "proxy" | "admin") =>
    (await local.use((ca) => ca.issue({ name, kind, hosts: [], machineId: createMachineId(name) }, 30 * dayMs)))!;
  const post = async ({ certificate, key }: KeyPair, more: Partial<ProxyRequest> = {}) => {
    const publicKey = generateKey().publicKey.export({ type: "spki", format: "pem" }).toString();
    const body = encodeProxyRequest(
      { certificate, trusted: local.last!.trusted, publicKey, ...more },
      createPrivateKey(key),
    );
    return serve({
      method: "POST",
      headers: new Map(),
      memory: unlimitedReservation(),
      body: Readable.from([body]),
    } as Partial<HttpRequest> as HttpRequest);
  };
  const [p1, p2, admin] = [await issue("p1", "proxy"), await issue("p2", "proxy"), await issue("m1", "admin")];
  const renewed = new X509Certificate(JSON.parse(String((await post(p1)).body)).certificate);
  assert.equal(renewed.subject, new X509Certificate(p1.certificate).subject);
  assert.equal((await post(admin)).status, 403);
  assert.equal((await post({ ...p1, key: p2.key })).status, 400);
  assert.equal((await post(p1, { trusted: (await createSigner(new Date())).certificate })).status, 409);
  // Each certificate is used for the next request, as by a proxy whose clock is ahead.
  let pair = p1;
  const renewInUse = async (): Promise<ProxyResponse> => {
    const { publicKey, pem } = generateKey();
    const { body } = await post(pair, { publicKey: publicKey.export({ type: "spki", format: "pem" }).toString() });
    const response: ProxyResponse = JSON.parse(String(body));
    if (response.certificate !== undefined) pair = { certificate: response.certificate, key: pem };
    return response;
  };
  for (let count = 2; count < renewalsPerDayMax; count++) assert.ok((await renewInUse()).certificate);
  const limited = await renewInUse();
  assert.deepEqual([limited.certificate, limited.trusted], [undefined, local.last!.trusted]);
  assert.match(limited.rejection!, /^p1\/\w+ has reached the limit of 8 certificates in a day/);
  assert.ok(JSON.parse(String((await post(p2)).body)).certificate, "other machines are not affected");
  time.nowMs += dayMs;
  for (let count = 0; count < renewalsPerDayMax; count++) assert.ok((await renewInUse()).certificate);
  await local.use((ca) => ca.introduceNext().then(() => ca.useNext()));
  assert.ok((await renewInUse()).certificate, "a rotation does not wait");
  await local.use((ca) => ca.revoke(findMachineId(renewed)!));
  assert.match(String((await post(p1)).body), /revoked/);
  state.hasLeader = false;
  assert.equal((await post(p2)).status, 503);
  [state.hasLeader, time.nowMs] = [true, time.nowMs + 30 * dayMs];
  assert.match(String((await post(p2)).body), /expired/);
});

test("concurrent renewals share one write, fail separately, and fall due at different times", async (t) => {
  const { time, local } = await createMember(t);
  const write = t.mock.method(local.place.writer, "write");
  const certify = (name: string) =>
    local.useInBatch((ca) => ca.certify({ name, kind: "proxy", hosts: [] }, generateKey().publicKey, 300 * dayMs));
  const rejected = assert.rejects(
    local.useInBatch(() => Promise.reject(new Error("revoked"))),
    /revoked/,
  );
  const certificates = await Promise.all(Array.from({ length: 50 }, (_, at) => certify(`p${at}`)));
  await rejected;
  assert.deepEqual([write.mock.callCount(), await local.use(async (ca) => ca.issued.length)], [1, 51]);
  const days = certificates.map((one) => (findRenewalMs(one!, local.last!.certificate) - time.nowMs) / dayMs);
  const [first, last] = [Math.min(...days), Math.max(...days)];
  assert.ok(first > 169 && last < 200 && last - first > 10, `${first} to ${last}`);
  write.mock.mockImplementationOnce(() => Promise.reject(new Error("disk full")));
  await assert.rejects(certify("unrecorded"), /disk full/);
  assert.equal(local.last!.issued.length, 51);
  assert.ok(await certify("later"));
});

test("the trust digest changes with revocations and rotations, and not with new certificates", async (t) => {
  const { local } = await createMember(t);
  const changes = async (work: (ca: Ca) => Promise<unknown>) =>
    local.trustDigest !== (await local.use(work).then(() => local.trustDigest));
  await local.use(async () => {});
  assert.equal(await changes((ca) => ca.issue({ name: "alice", kind: "client", hosts: [] }, dayMs)), false);
  for (const id of ["alice", createMachineId("unknown")]) assert.ok(await changes((ca) => ca.revoke(id)), id);
  for (const step of ["introduceNext", "useNext", "dropFormer"] as const) assert.ok(await changes((ca) => ca[step]()));
});

test("a member at its limit postpones a renewal", async (t) => {
  const { time, local, renew, own } = await createMember(t);
  await renew(true);
  time.nowMs += 21 * dayMs;
  const holder = { name: "m1", kind: "member", hosts: [], machineId: findMachineId(await own())! } as const;
  for (let count = 0; count < renewalsPerDayMax; count++) await local.use((ca) => ca.issue(holder, 30 * dayMs));
  const { renewed, isDue } = await renew(true);
  assert.deepEqual([renewed, isDue(time.nowMs, true), isDue(time.nowMs + dayMs, true)], [undefined, false, true]);
});

test("a proxy holds a new certificate only if it is due at once, and never until it expires", async (t) => {
  const { time, local, own } = await createMember(t);
  assert.deepEqual([findHoldMs(await own(), time.nowMs), findHoldMs(await own(), time.nowMs + 21 * dayMs)], [0, dayMs]);
  const short = await local.use((ca) => ca.issue({ name: "p1", kind: "proxy", hosts: [] }, dayMs));
  const holdMs = findHoldMs(new X509Certificate(short!.certificate), time.nowMs + dayMs);
  assert.ok(holdMs > dayMs / 2 && holdMs < (2 * dayMs) / 3);
});

test("a clock that is wrong for days undoes no revocation, and leaves other clients revocable", async (t) => {
  for (const errorDays of [0.2, 400, 5_000, -0.2, -5_000]) {
    const { time, clock, local, renew, own } = await createMember(t);
    const issue = async (name: string) =>
      (await local.use((ca) => ca.certify({ name, kind: "client", hosts: [] }, generateKey().publicKey, 30 * dayMs)))!;
    const [alice, bob] = [await issue("alice"), await issue("bob")];
    const isListed = ({ serialNumber }: X509Certificate) => local.last!.revocationList.includes(serialNumber, "hex");
    await local.use((ca) => ca.revoke("alice"));
    for (const stepDays of [errorDays, 0, 0, -errorDays]) {
      await clock.advance(3 * dayMs);
      time.nowMs += stepDays * dayMs;
      await renew(true);
      // Release 1.2 has no expired records to send.
      await local.merge(JSON.stringify({ ...local.last!.state, expired: undefined }));
      assert.ok(isListed(alice));
    }
    assert.ok(isValidAt(await own(), time.nowMs));
    assert.deepEqual(
      local.last!.holders.map(({ name }) => name),
      ["bob", "m1"],
    );
    await local.use((ca) => ca.revoke("bob"));
    assert.ok(isListed(bob));
  }
});

test("a machine's records do not grow over the CA's lifetime, and those of clients end with it", async (t) => {
  const { time, clock, local, renew } = await createMember(t);
  await local.use((ca) => ca.issue({ name: "alice", kind: "client", hosts: [] }, dayMs).then(() => ca.revoke("alice")));
  // The clock may have been wrong all the time, so a client that is not revoked has to stay revocable.
  await local.use((ca) => ca.issue({ name: "bob", kind: "client", hosts: [] }, dayMs));
  const listNames = () => listRecords(local.last!.state).map(({ name }) => name);
  for (let renewal = 0; renewal < 20; renewal++) {
    time.nowMs += 25 * dayMs;
    await clock.advance(25 * dayMs);
    assert.ok((await renew(true)).renewed);
    assert.ok(
      listNames().length <= 12 && ["alice", "bob"].every((name) => listNames().includes(name)),
      listNames().join(),
    );
  }
  for (const step of ["introduceNext", "useNext", "dropFormer"] as const) await local.use((ca) => ca[step]());
  assert.doesNotMatch(listNames().join(), /alice|bob/);
});
