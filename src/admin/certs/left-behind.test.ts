import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Ca } from "./ca.ts";
import { Distributor } from "./distributor.ts";
import { ensureCertificate } from "./ensure-certificate.ts";
import { FileWriter } from "./file-writer.ts";
import { filesIn } from "./holder-files.ts";
import { describeLeftBehind, findInitMachine } from "./left-behind.ts";
import { createMachineId } from "./machine-id.ts";
import { dayMs, type Holder } from "./signing.ts";

const [m1, m2] = [createMachineId("m1"), createMachineId("m2")];
const member = (machineId: string): Holder => ({ name: machineId.slice(0, 2), kind: "member", hosts: [], machineId });
const client = (name: string, origin: Partial<Holder> = {}): Holder => ({ name, kind: "client", hosts: [], ...origin });
const issuedOn = (id: string): Partial<Holder> => ({ issuedOn: id, isFromInit: false });

/** Each list is what one command has issued, a minute after the previous one. */
async function openAfter(t: TestContext, ...commands: readonly (readonly Holder[])[]): Promise<Ca> {
  const directory = await mkdtemp(join(tmpdir(), "etcd-ca-"));
  const place = { directory, isShared: true, writer: FileWriter.forUser() };
  const startMs = Date.now();
  const open = (minute: number) => Ca.open(place, { now: new Date(startMs + minute * 60_000), ifMissing: "create" });
  for (const [minute, holders] of commands.entries()) {
    const ca = await open(minute);
    for (const holder of holders) await ca.issue(holder, dayMs);
    ca.close();
  }
  const ca = await open(commands.length);
  t.after(() => rm(directory, { recursive: true }).finally(() => ca.close()));
  return ca;
}

const listValid = ({ holders }: Ca): string => holders.map(({ name }) => name).join();
const oldInit = [member(m1), member(m2), client("root")];

test("the certificate for root from an earlier init is revoked with its machine, and no other client's", async (t) => {
  const ca = await openAfter(t, oldInit, [client("old"), client("app", issuedOn(m1)), client("far", issuedOn(m2))]);
  assert.doesNotMatch(describeLeftBehind(ca.state, m2).join("\n"), /root|app/);
  await ca.revoke(m2);
  assert.equal(listValid(ca), "app,far,m1,old,root");
  const [root, issued, unknown, key] = describeLeftBehind(ca.state, m1);
  assert.match(root!, /for root .* left on m1 is revoked/);
  assert.match(issued!, /were issued on m1, and stay valid: app\./);
  assert.match(unknown!, /may have been issued on m1, and stay valid: old\./);
  assert.match(key!, /only a new CA ends its access/);
  await ca.revoke(m1);
  assert.equal(listValid(ca), "app,far,old");
});

test("a certificate for root that the operator has asked for stays valid", async (t) => {
  for (const commands of [
    [[member(m1)], [client("root")]],
    [[member(m1)], [member(m1), client("root")]],
    [[member(m1), client("root", issuedOn(m1))]],
  ]) {
    const ca = await openAfter(t, ...commands);
    await ca.revoke(m1);
    assert.equal(listValid(ca), "root");
  }
});

test("a renewal of the certificate from init belongs to the machine that renews it, unlike a new one", async (t) => {
  const ca = await openAfter(t, oldInit);
  const { directory } = ca.place;
  const paths = { settingsFile: join(directory, "etcd.conf"), caDirectory: join(directory, "ca") };
  const distributor = await Distributor.begin(ca, paths, { name: "m3", files: filesIn(join(directory, "pki"), "m3") });
  const options = { ca, distributor, now: new Date() };
  await ensureCertificate({ name: "m3", kind: "member", hosts: [], days: 1 }, options);
  const root = { ...client("root"), kind: "client", days: 1 } as const;
  await ensureCertificate(root, { ...options, isForced: true });
  assert.match(findInitMachine(ca.state, ca.issued[0]!)!, /^m3\//);
  await rm(paths.caDirectory, { recursive: true });
  await ensureCertificate(root, options);
  assert.equal(findInitMachine(ca.state, ca.issued[0]!), undefined);
});
