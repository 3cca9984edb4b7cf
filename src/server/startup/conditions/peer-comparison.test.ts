import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { checkSettings } from "../../../platform/config/index.ts";
import type { PeerProbe } from "../../peer/index.ts";
import { listTraits, PeerComparison } from "./peer-comparison.ts";

const traits = { release: "1.1.0", ETCD_MAX_TXN_OPS: "128" };

function compare(probes: readonly Partial<PeerProbe>[], afterMs = 0): string[] {
  const clock = new ManualClock();
  const comparison = new PeerComparison(traits, clock);
  const peers = probes.map((_, n) => ({ id: BigInt(n + 2), name: `m${n + 2}` }));
  for (const [n, probe] of probes.entries()) comparison.probed(peers[n]!.id, { aheadMs: 0, traits, ...probe });
  clock.advance(afterMs);
  return comparison.list("m1", peers).map(({ text }) => text);
}

const other = { aheadMs: 60_000, traits: { release: "1.2.0", ETCD_MAX_TXN_OPS: "64" } };

test("only a member outside the majority reports a difference", () => {
  assert.deepEqual(compare([other, {}]), []);
  assert.deepEqual(compare([other, other]), [
    "its clock is 60 s behind that of m2",
    "runs release 1.1.0, but m2 runs 1.2.0",
    "ETCD_MAX_TXN_OPS is 128, but 64 on m2",
  ]);
  assert.equal(compare([other]).length, 3);
});

test("members that report no settings, or have stopped responding, are left out", () => {
  assert.deepEqual(compare([{ traits: {} }, { traits: {} }]), []);
  assert.deepEqual(compare([other, other], 60_000), []);
});

test("a clone is reported until it has been silent for a while", async () => {
  const clock = new ManualClock();
  const comparison = new PeerComparison(traits, clock);
  const list = () => comparison.list("m1", [{ id: 2n, name: "m2" }]).map(({ params }) => params);
  comparison.cloned(2n, "10.0.0.9");
  await clock.advance(6_000);
  assert.deepEqual(list(), [{ peer: "m2", address: "10.0.0.9" }]);
  await clock.advance(7_000);
  assert.deepEqual(list(), []);
});

test("a path or a key is compared by its presence, and never published", async () => {
  const readTraits = async (...argv: string[]) =>
    listTraits((await checkSettings({ argv, env: {}, readFile: async () => Buffer.alloc(0) })).resolution!.settings);
  const having = (path: string) =>
    readTraits(`--audit-log=${path}`, `--auth-token=jwt,priv-key=${path},sign-method=HS256`);
  const [first, second, none] = [await having("/secret/a"), await having("/secret/b"), await readTraits()];
  const advise = (own: PeerProbe["traits"], theirs: PeerProbe["traits"]) => {
    const comparison = new PeerComparison(own, new ManualClock());
    comparison.probed(2n, { aheadMs: 0, traits: theirs });
    return comparison.list("m1", [{ id: 2n, name: "m2" }]).map(({ remedy }) => remedy!.replace(/ and run .*/, ""));
  };
  assert.doesNotMatch(JSON.stringify(first), /secret/);
  assert.deepEqual(advise(first, second), []);
  assert.deepEqual(advise(none, first), [
    "copy ETCD_AUTH_TOKEN from the settings of m2",
    "copy ETCD_AUDIT_LOG from the settings of m2",
  ]);
  assert.equal(advise(first, none)[1], "remove ETCD_AUDIT_LOG from its settings");
});
