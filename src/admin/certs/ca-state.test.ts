// Copies of a shared CA that change independently, and are merged in any order.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../platform/base/testing/seeded-random.ts";
import { testSeed } from "../../platform/base/testing/test-run.ts";
import { deriveMachineSerial, readRevocationList } from "../../platform/tls/index.ts";
import { Ca } from "./ca.ts";
import { type CaState, digestCaState, parseCaState } from "./ca-state.ts";
import { FileWriter } from "./file-writer.ts";
import { createMachineId } from "./machine-id.ts";
import { dayMs } from "./signing.ts";

async function openCopies(t: TestContext, count: number, first?: CaState): Promise<Ca[]> {
  const copies: Ca[] = [];
  while (copies.length < count) {
    const directory = await mkdtemp(join(tmpdir(), "etcd-ca-"));
    const place = { directory, isShared: true, writer: FileWriter.forUser() };
    const ca = await Ca.open(place, { now: new Date(), ifMissing: copies[0]?.state ?? first ?? "create" });
    t.after(() => rm(directory, { recursive: true }).finally(() => ca.close()));
    copies.push(ca);
  }
  return copies;
}

async function issue(ca: Ca, machineId: string): Promise<string> {
  const holder = { name: machineId.split("/")[0]!, kind: "member", hosts: [], machineId } as const;
  return new X509Certificate((await ca.issue(holder, dayMs)).certificate).serialNumber;
}

async function listRevoked(ca: Ca): Promise<Set<string>> {
  const { serials } = await readRevocationList({ setting: "", path: "" }, ca.revocationList, async () => {});
  return new Set(serials.keys());
}

test("a revocation covers a certificate that the machine gave itself meanwhile, but not its successor", async (t) => {
  const [a, b] = (await openCopies(t, 2)) as [Ca, Ca];
  const [old, successor] = [createMachineId("m3"), createMachineId("m3")];
  const first = await issue(a, old);
  await b.merge(a.state);
  const renewed = await issue(b, old);
  await issue(a, successor);
  await a.revoke(old);
  await a.merge(b.state);
  assert.deepEqual(await listRevoked(a), new Set([first, renewed, deriveMachineSerial(old)]));
  assert.deepEqual(
    a.holders.map(({ machineId }) => machineId),
    [successor],
  );
});

test("the CA of a release, in the middle of a rotation, keeps its holders and revocations when it is shared", async (t) => {
  const released = parseCaState(await readFile(join(import.meta.dirname, "testdata/authority-fc7e11d0.json"), "utf8"));
  t.mock.timers.enable({ apis: ["Date"], now: Date.parse(released.issued[0]!.from) + dayMs });
  const [a, b] = (await openCopies(t, 2, released)) as [Ca, Ca];
  await a.useNext();
  await issue(b, "m2/a");
  await b.merge(a.state);
  assert.deepEqual([b.rotation, ...b.holders.map(({ name }) => name)], ["replaced", "bob", "m1", "m2"]);
  assert.deepEqual(await listRevoked(b), new Set([released.issued.find(({ name }) => name === "alice")!.serialNumber]));
});

test("a machine that release 1.0 has revoked enters the CRL when the CA is opened", async (t) => {
  const [{ state }] = (await openCopies(t, 1)) as [Ca];
  const machineId = "m3/9f2c41d07a3e5b68";
  const list = { number: state.list.number, der: state.list.der };
  const [ca] = await openCopies(t, 1, { ...state, list, revokedMachines: { [machineId]: new Date().toISOString() } });
  // Members of different releases must derive the same number.
  assert.deepEqual(await listRevoked(ca!), new Set(["4D3A8DC033090827FBF070ED94E6D51F6F277EB6"]));
});

test("of two rotations that began at once, one wins, and no confirmation of the other counts", async (t) => {
  const [a, b] = (await openCopies(t, 2)) as [Ca, Ca];
  await Promise.all([a.introduceNext(), b.introduceNext()]);
  const [fromA, fromB] = [a.state, b.state];
  await Promise.all([a.merge(fromB), b.merge(fromA)]);
  assert.equal(a.trusted, b.trusted);
  assert.deepEqual([a.step, b.step, a.known.length, b.known.length], [2, 2, 3, 3]);
});

test(`random changes converge, and lose no certificate or revocation (seed ${testSeed})`, async (t) => {
  const random = new SeededRandom(testSeed);
  const copies = await openCopies(t, 3);
  const pick = () => copies[random.below(copies.length)]!;
  const [issued, revoked] = [new Set<string>(), new Set<string>()];
  for (let step = 0; step < 120; step++) {
    const [ca, name] = [pick(), `m${random.below(4)}`];
    const machineId = `${name}/${String(random.below(8)).repeat(16)}`;
    const changes = [
      async () => issued.add(await issue(ca, machineId)),
      () => ca.markWritten(name),
      () => ca.revoke(machineId),
      () => ({ none: ca.introduceNext, introduced: ca.useNext, replaced: ca.dropFormer })[ca.rotation].call(ca),
      () => ca.merge(pick().state),
    ];
    await changes[random.below(changes.length)]!();
    for (const serial of await listRevoked(ca)) revoked.add(serial);
  }
  for (let round = 0; round < 3; round++)
    for (const to of copies) for (const from of copies) await to.merge(from.state);
  assert.equal(new Set(copies.map(({ state }) => digestCaState(state))).size, 1);
  for (const ca of copies) {
    assert.deepEqual(new Set(ca.issued.map(({ serialNumber }) => serialNumber)), issued);
    assert.ok(revoked.size > 0 && revoked.isSubsetOf(await listRevoked(ca)));
  }
});
