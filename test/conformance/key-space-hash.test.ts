// The same operations on upstream etcd and on the store: HashKV must be equal at every revision, as members compare it.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { createMemoryBackend } from "../../src/store/backend/testing/memory-backend.ts";
import { openStore, type Store } from "../../src/store/mvcc/index.ts";
import { EagerClock } from "../../src/store/mvcc/testing/eager-clock.ts";
import { requireUpstream, startUpstreamEtcd } from "../support/upstream.ts";

type Operation =
  | { readonly put: string; readonly value: string; readonly lease?: string }
  | { readonly delete: string; readonly end?: string };

const leaseId = "7587862094571";

/** A history with overwrites, deletes, re-creations, ranges, leases, empty values and transactions. */
const transactions: readonly (readonly Operation[])[] = [
  [{ put: "a", value: "1" }],
  [{ put: "b", value: "" }],
  [{ put: "a", value: "2", lease: leaseId }],
  [
    { put: "c/1", value: "x".repeat(300) },
    { put: "c/2", value: "y" },
    { put: "c/3", value: "z" },
  ],
  [{ delete: "b" }],
  [{ put: "b", value: "again" }],
  [{ delete: "nothing" }],
  [
    { delete: "c/", end: "c0" },
    { put: "d", value: "in the same transaction" },
  ],
  [{ put: "ключ", value: "значение" }],
  [{ put: "c/2", value: "back", lease: leaseId }],
  [{ delete: "a" }],
  [{ put: "a", value: "3" }],
  [{ delete: "d" }],
  [{ put: "k".repeat(200), value: "a long key" }],
];

interface Upstream {
  post(path: string, body: object): Promise<unknown>;
  hashKv(revision: number): Promise<number>;
}

async function startUpstream(t: TestContext): Promise<Upstream | undefined> {
  const etcdctl = requireUpstream(t, "etcdctl");
  if (requireUpstream(t, "etcd") === undefined || etcdctl === undefined) return undefined;
  const { clientUrl } = await startUpstreamEtcd(t);
  return {
    post: async (path, body) => {
      const response = await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
      const answer = await response.json();
      assert.ok(response.ok, JSON.stringify(answer));
      return answer;
    },
    hashKv: async (revision) => {
      const args = ["--endpoints", clientUrl, "endpoint", "hashkv", "--rev", `${revision}`];
      const run = promisify(execFile);
      const env = { ...process.env, ETCDCTL_API: "3" };
      const { stdout } = await run(etcdctl, [...args, "-w", "json"], { env });
      return JSON.parse(stdout)[0].HashKV.hash;
    },
  };
}

const base64 = (text: string): string => Buffer.from(text).toString("base64");
const latin1 = (text: string): string => Buffer.from(text).toString("latin1");

function toRequest(operation: Operation): object {
  if ("put" in operation) {
    const { put, value, lease } = operation;
    const fields = { key: base64(put), value: base64(value) };
    return { request_put: lease === undefined ? fields : { ...fields, lease } };
  }
  const { delete: key, end } = operation;
  const fields = { key: base64(key) };
  return { request_delete_range: end === undefined ? fields : { ...fields, range_end: base64(end) } };
}

function applyTo(store: Store, operations: readonly Operation[]): void {
  const txn = store.write();
  for (const operation of operations) {
    if ("put" in operation) {
      const { put, value, lease } = operation;
      txn.put(latin1(put), Buffer.from(value), BigInt(lease ?? 0));
    } else {
      txn.deleteRange(latin1(operation.delete), latin1(operation.end ?? ""));
    }
  }
  txn.end();
}

async function compareHashes(upstream: Upstream, store: Store): Promise<void> {
  // 3.4 rejects the compact revision itself, which 3.5 accepts.
  const from = Math.max(2, store.compactRevision + 1);
  for (let revision = from; revision <= store.currentRevision; revision++) {
    const appliance = await store.hashKv(revision);
    assert.equal(
      appliance.hash,
      await upstream.hashKv(revision),
      `revision ${revision}, compacted at ${store.compactRevision}`,
    );
  }
}

test("HashKV equals upstream etcd's at every revision, before and after compactions", async (t) => {
  const upstream = await startUpstream(t);
  if (upstream === undefined) return;
  await upstream.post("lease/grant", { ID: leaseId, TTL: 3600 });
  const store = await openStore({ backend: await createMemoryBackend(), clock: new EagerClock() });
  for (const operations of transactions) {
    await upstream.post("kv/txn", { success: operations.map(toRequest) });
    applyTo(store, operations);
  }
  await compareHashes(upstream, store);
  for (const revision of [3, 6, 8, 11, store.currentRevision - 1]) {
    await upstream.post("kv/compaction", { revision: `${revision}`, physical: true });
    store.compact(revision);
    await store.runCompaction();
    await compareHashes(upstream, store);
  }
  await store.close();
});
