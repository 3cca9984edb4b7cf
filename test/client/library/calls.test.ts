// Every kind of call of the client library, against both servers.
// @mixed-versions
import assert from "node:assert/strict";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { inspect } from "node:util";
import { Client, compare, EtcdError, op } from "../../../src/client/library/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream } from "../../support/upstream.ts";

async function startClient(t: TestContext, kind: ServerKind): Promise<Client | undefined> {
  if (kind === "upstream" && requireUpstream(t, "etcd") === undefined) return undefined;
  const own = { client: await freeAddress(), peer: await freeAddress() };
  const server = await TestServer.start(kind, [], { listen: own, advertised: own });
  t.after(() => server.stop());
  const client = new Client({ endpoints: `http://${server.endpoint}`, timeoutMs: 60_000 });
  t.after(() => client.close());
  return client;
}

async function useKeyValues(client: Client): Promise<void> {
  assert.equal(await client.get("a"), undefined);
  const { revision } = await client.put("a", "1");
  const replaced = await client.put("a", "2", { withPrevious: true });
  assert.equal(replaced.previous?.value, "1");
  const pair = await client.get("a");
  assert.deepEqual(JSON.parse(JSON.stringify(pair)), {
    key: "a",
    value: "2",
    createRevision: revision,
    modRevision: revision + 1,
    version: 2,
  });
  assert.equal((await client.get("a", { revision }))?.value, "1");
  const binary = Uint8Array.of(0xff, 0, 1);
  await client.put(binary, binary);
  const read = await client.get(binary);
  assert.deepEqual(Buffer.from(read!.valueBytes), Buffer.from(binary));
  assert.throws(() => read?.value, /not valid UTF-8; use valueBytes/);
  const { deleted, previous } = await client.delete({ prefix: "a" }, { withPrevious: true });
  assert.deepEqual([deleted, previous[0]?.value], [1, "2"]);
}

async function readRanges(client: Client): Promise<void> {
  const value = "x".repeat(100_000);
  const names = Array.from({ length: 150 }, (_, n) => `range/${String(n).padStart(3, "0")}`);
  for (const name of names) await client.put(name, value);
  const all = client.getAll({ prefix: "range/" });
  const seen: string[] = [];
  const revision = await all.revision();
  for await (const pair of all) {
    // Later pages are read at the revision of the first one.
    if (seen.length === 0) await client.delete("range/149");
    seen.push(pair.key);
  }
  assert.deepEqual(seen, names);
  await assert.rejects(all.toArray(), /already iterated/);
  const past = await client.getAll({ prefix: "range/" }, { revision, keysOnly: true }).toArray();
  assert.deepEqual([past.length, past[0]?.value], [150, ""]);
  assert.equal(await client.count({ prefix: "range/" }), 149);
  const part = client.getAll({ from: "range/010", to: "range/020" }, { limit: 5 });
  assert.deepEqual(
    (await part.toArray()).map(({ key }) => key),
    names.slice(10, 15),
  );
}

async function makeTransactions(client: Client): Promise<void> {
  const buy = {
    if: [compare("stock").exists(), compare("stock").value(">", "0")],
    do: [op.put("stock", "0", { withPrevious: true }), op.put("order", "1")],
    else: [op.get("stock"), op.getAll({ prefix: "order" })],
  } as const;
  const early = await client.transaction(buy);
  assert.ok(!early.succeeded);
  assert.deepEqual([early.results[0], early.results[1].count], [undefined, 0]);
  await client.put("stock", "5");
  const done = await client.transaction(buy);
  assert.ok(done.succeeded);
  assert.equal(done.results[0].previous?.value, "5");
  const { revision } = done;
  const later = await client.transaction({
    if: [
      compare("order").createRevision("=", revision),
      compare("order").modRevision("<", revision + 1),
      compare("order").version("!=", 2),
      compare({ prefix: "order" }).lease("=", "0"),
      compare("none").isAbsent(),
    ],
    do: [op.transaction({ do: [op.delete({ prefix: "order" })] })],
  });
  assert.ok(later.succeeded && later.results[0].succeeded);
  assert.equal(later.results[0].results[0].deleted, 1);
}

async function holdLeases(client: Client): Promise<void> {
  const lease = await client.lease({ ttlSeconds: 30 });
  await client.put("leased", "1", { lease });
  const status = await client.leases.get(lease.id);
  assert.deepEqual([status?.ttlSeconds, String(status?.keys[0])], [30, "leased"]);
  assert.deepEqual(await client.leases.list(), [lease.id]);
  await lease.close();
  assert.equal(await client.get("leased"), undefined);
  assert.equal(lease.lost.aborted, false);
  const revoked = await client.lease({ ttlSeconds: 3 });
  const lost = once(revoked.lost, "abort");
  await client.leases.revoke(revoked.id);
  await lost;
  await assert.rejects(client.put("late", "", { lease: revoked }), { code: "LEASE_NOT_FOUND" });
}

async function useLocks(client: Client): Promise<void> {
  const lock = await client.lock("turn");
  assert.equal(await client.tryLock("turn"), undefined);
  const stop = new AbortController();
  const waiting = client.lock("turn", { signal: stop.signal });
  await eventually("the second caller is in the queue", async () => (await client.count({ prefix: "turn/" })) === 2);
  stop.abort(new Error("enough"));
  await assert.rejects(waiting, /^Error: enough$/);
  // A call that times out during its LeaseGrant never learns the ID, so it cannot revoke the lease. With this TTL, the
  // lease expires before the one in `expireKey`, and later scenarios do not list it.
  for (const timeoutMs of [1, 50]) {
    await assert.rejects(client.lock("turn", { timeoutMs, ttlSeconds: 1 }), { code: "TIMEOUT", retry: "safe" });
  }
  const guarded = { if: [lock.isOwned], do: [op.put("guarded", "1")] };
  assert.ok((await client.transaction(guarded)).succeeded);
  const next = client.lock("turn", (_, { revision }) => revision);
  await lock.release();
  assert.ok((await next) > lock.revision);
  assert.ok(!(await client.transaction(guarded)).succeeded);
  const stolen = client.lock("turn", async (signal, { key }) => {
    const lost = once(signal, "abort");
    await client.delete(key);
    await lost;
  });
  await assert.rejects(stolen, { code: "OWNERSHIP_LOST" });
}

async function elect(client: Client): Promise<void> {
  const election = client.election("boss");
  assert.equal(await election.leader(), undefined);
  const first = await election.campaign("one");
  const seen = election.observe();
  assert.equal((await seen.next()).value?.value, "one");
  await first.proclaim("uno");
  assert.equal((await seen.next()).value?.value, "uno");
  const second = election.lead("two", async () => ({
    leader: (await election.leader())?.value,
    observed: (await seen.next()).value?.value,
  }));
  await first.resign();

  assert.deepEqual(await second, { leader: "two", observed: "two" });
  await seen.return?.();
  await assert.rejects(first.proclaim("late"), { code: "OWNERSHIP_LOST" });
}

/** With previous key-values, the second transaction exceeds one response, so the server sends it in fragments. */
async function watchTransactions(client: Client): Promise<void> {
  const keys = ["a", "b", "c", "d"].map((name) => `large/${name}`);
  const watch = client.watch({ prefix: "large/" }, { withPrevious: true });
  await watch.ready();
  const value = "x".repeat(350_000);
  for (const last of ["1", "2"]) {
    await client.transaction({ do: keys.map((key) => op.put(key, value + last)) });
  }
  await client.delete({ prefix: "large/" });
  const ends: (boolean | undefined)[] = [];
  for await (const event of watch) {
    assert.ok(event.type === "put" || event.type === "delete");
    ends.push(event.endsRevision);
    if (ends.length === keys.length * 3) break;
  }
  const transaction = [false, false, false, true];
  assert.deepEqual(ends, [...transaction, ...transaction, ...transaction]);
}

async function administer(client: Client): Promise<void> {
  const [member] = await client.members.list();
  const status = await client.maintenance.status({ endpoint: member!.clientUrls[0] });
  assert.deepEqual([status.memberId, status.leaderId], [member!.id, member!.id]);
  await client.maintenance.compact(status.revision);
  await assert.rejects(client.get("a", { revision: status.revision - 1 }), { code: "COMPACTED" });
  await client.maintenance.defragment();
  assert.deepEqual(await client.maintenance.alarms(), []);
  let snapshotBytes = 0;
  for await (const piece of client.maintenance.snapshot()) snapshotBytes += piece.length;
  assert.ok(snapshotBytes > 10_000);
  await client.users.add("root", { password: "secret" });
  await client.roles.add("root");
  await client.users.grantRole("root", "root");
  await client.roles.add("reader");
  const read = { access: "read", target: { prefix: "public/" } } as const;
  await client.roles.grant("reader", read);
  assert.deepEqual(await client.roles.permissionsOf("reader"), [read]);
  await client.users.add("ann", { password: "pw" });
  await client.users.grantRole("ann", "reader");
  assert.deepEqual(await client.users.rolesOf("ann"), ["reader"]);
  await client.auth.enable();
  await assert.rejects(client.get("a"), { code: "UNAUTHENTICATED", retry: "useless" });
  const endpoints = member!.clientUrls;
  const ann = new Client({ endpoints, credentials: { user: "ann", password: "pw" } });
  const wrongPassword = new Client({ endpoints, credentials: { user: "ann", password: "no" } });
  try {
    assert.equal(await ann.get("public/a"), undefined);
    await assert.rejects(ann.put("public/a", ""), { code: "PERMISSION_DENIED" });
    await assert.rejects(ann.watch("private").next(), { code: "PERMISSION_DENIED" });
    await assert.rejects(wrongPassword.get("public/a"), { code: "UNAUTHENTICATED" });
  } finally {
    await Promise.all([ann.close(), wrongPassword.close()]);
  }
}

async function copyResults(client: Client): Promise<void> {
  const { revision } = await client.put("plain", "1");
  const pair = await client.get("plain");
  await client.delete("plain");
  await using watch = client.watch("plain", { fromRevision: revision, withPrevious: true });
  for (const result of [pair, (await watch.next()).value, (await watch.next()).value]) {
    assert.deepEqual({ ...result }, result);
    for (const copy of [structuredClone(result), JSON.parse(JSON.stringify(result))]) {
      assert.deepEqual([copy.key, copy.value, copy.revision], ["plain", result.value, result.revision]);
    }
    assert.match(inspect(result), /key: 'plain'/);
  }
  await client.put("plain", Uint8Array.of(0xff));
  assert.deepEqual(structuredClone(await client.get("plain"))?.valueBytes, Uint8Array.of(0xff));
}

async function sortRanges(client: Client): Promise<void> {
  // More keys than one page has.
  const keys = Array.from({ length: 40 }, (_, n) => `sorted/${(n * 7) % 40}`);
  for (const key of keys) await client.put(key, "");
  for (const [options, expected] of [
    [{ sortBy: "createRevision" }, keys],
    [{ order: "descending" }, keys.toSorted().reverse()],
    [{ sortBy: "modRevision", order: "descending", limit: 20 }, keys.toReversed().slice(0, 20)],
  ] as const) {
    const pairs = await client.getAll({ prefix: "sorted/" }, options).toArray();
    assert.deepEqual(
      pairs.map(({ key }) => key),
      expected,
    );
    const { results } = await client.transaction({ do: [op.getAll({ prefix: "sorted/" }, options)] });
    assert.deepEqual(results[0]?.pairs, pairs);
  }
}

async function expireKey(client: Client): Promise<void> {
  const { revision } = await client.put("expiring", "", { ttlSeconds: 3 });
  await using watch = client.watch("expiring", { fromRevision: revision + 1 });
  assert.equal((await watch.next()).value.type, "delete");
}

/** The other scenarios must not notice the namespace, nor leave it. */
async function useNamespace(client: Client): Promise<void> {
  await client.put("app0", "the first key after the namespace");
  const before = await client.getAll({ prefix: "" }, { keysOnly: true }).toArray();
  const endpoints = (await client.members.list())[0]!.clientUrls;
  await using inner = new Client({ endpoints, namespace: "app/", timeoutMs: 60_000 });
  for (const scenario of [
    useKeyValues,
    makeTransactions,
    watchTransactions,
    holdLeases,
    useLocks,
    elect,
    copyResults,
  ]) {
    await scenario(inner);
  }
  await inner.lock("job", async (_, { key }) => assert.ok(await client.get(`app/${key}`)));
  await inner.delete({ prefix: "" });
  assert.deepEqual(await client.getAll({ prefix: "" }, { keysOnly: true }).toArray(), before);
}

for (const kind of ["upstream", "appliance"] as const) {
  test(`all calls against the server "${kind}"`, async (t) => {
    const client = await startClient(t, kind);
    if (client === undefined) return;
    await t.test("key-values", () => useKeyValues(client));
    await t.test("ranges are read in pages at one revision", () => readRanges(client));
    await t.test("transactions", () => makeTransactions(client));
    await t.test("a watch reports where a transaction ends", () => watchTransactions(client));
    await t.test("leases", () => holdLeases(client));
    await t.test("locks", () => useLocks(client));
    await t.test("elections", () => elect(client));
    await t.test("results can be copied and printed", () => copyResults(client));
    await t.test("sorting", () => sortRanges(client));
    await t.test("a key expires", () => expireKey(client));
    await t.test("a namespace", () => useNamespace(client));
    await t.test("members, maintenance, users and roles", () => administer(client));
  });
}

test("errors report whether to retry, and signals abort calls with their reason", async () => {
  // Nobody listens there: the address was free and is this process's own.
  const client = new Client({ endpoints: await freeAddress(), timeoutMs: 200 });
  // On a busy machine, a call can time out before the first dial has failed.
  const refused = await eventually("a timeout names the dial error", async () => {
    const error = await client.put("a", "").catch((error: unknown) => error);
    return error instanceof EtcdError && /connection refused/.test(error.message) && error;
  });
  assert.deepEqual([refused.code, refused.retry], ["TIMEOUT", "safe"]);
  const signal = AbortSignal.abort(new Error("stop"));
  await assert.rejects(client.get("a", { signal }), /^Error: stop$/);
  assert.deepEqual(await client.watch("a", { signal }).next(), { done: true, value: undefined });
  await client.close();
  await assert.rejects(client.get("a"), { code: "CLOSED" });
});

test("bad input is rejected before anything is sent", async () => {
  const client = new Client({ endpoints: await freeAddress() });
  const wrong = { prefix: undefined } as unknown as { prefix: string };
  await assert.rejects(client.delete(wrong), /Cannot use undefined as prefix/);
  await assert.rejects(client.delete({} as typeof wrong), /Invalid key range; expected a key/);
  assert.throws(() => client.getAll("a" as unknown as typeof wrong), /expected { prefix } or/);
  await assert.rejects(client.put("a", 5 as unknown as string), /Cannot use number as value/);
  await assert.rejects(client.put("a", "", { lease: "x" }), /Cannot use "x" as a lease/);
  await assert.rejects(client.lease({ ttlSeconds: 0.5 }), /expected a whole number of seconds/);
  await assert.rejects(client.lock(""), /Invalid lock name ""; expected a non-empty string/);
  await assert.rejects(client.transaction({ success: [op.put("a", "")] } as never), /"success" in a transaction/);
  assert.throws(() => op.transaction({ iff: [] } as never), /expected if, do, else/);
  await assert.rejects(client.delete({ from: "a", end: "b" } as never), /"end" in a key range/);
  assert.throws(() => client.getAll({ prefix: "" }, { order: "desc" as never }), /expected ascending, descending/);
  await assert.rejects(client.put("a", "", { lease: "1", ttlSeconds: 5 }), /mutually exclusive/);
  await assert.rejects(client.register("a", "", { ttlSeconds: 0 }), /Invalid lease TTL 0/);
  for (const options of [undefined, "a:1", { hosts: "a:1" }, { endpoints: [] }, { endpoints: [undefined] }]) {
    assert.throws(() => new Client(options as never), /no endpoints; expected/);
  }
  await client.close();
});

test("every kind of call rejects an unknown option before it connects, and honours its timeout", async () => {
  await using client = new Client({ endpoints: await freeAddress(), timeoutMs: 1 });
  const calls: Record<string, (options: object) => Promise<unknown>> = {
    get: (options) => client.get("a", options),
    getAll: (options) => client.getAll({ prefix: "" }, options).toArray(),
    put: (options) => client.put("a", "", { ...options, ttlSeconds: 5 }),
    delete: (options) => client.delete({ prefix: "a" }, options),
    lease: (options) => client.lease(options),
    tryLock: (options) => client.tryLock("a", options),
    leader: (options) => client.election("a").leader(options),
    register: (options) => client.register("a", "", { ...options, timeoutMs: 1 }),
    add: (options) => client.members.add([], options),
  };
  for (const [name, call] of Object.entries(calls)) {
    await assert.rejects(async () => call({ [name]: true }), { name: "TypeError", message: RegExp(`field "${name}"`) });
    await assert.rejects(call({}), { code: "TIMEOUT" });
  }
  await assert.rejects(client.delete({ prefix: "a", to: "b" } as never), /"to" in a key range/);
  await assert.rejects(client.maintenance.moveLeader("1", { force: true } as never), /Unknown field "force"/);
});

test("a client rejects unknown options, and tls with an endpoint that would not use it", async () => {
  const address = await freeAddress();
  const create = (options: object) => () => new Client({ endpoints: address, ...options });
  assert.throws(create({ prefix: "a/" }), /Unknown field "prefix" in the options of a client/);
  assert.throws(create({ tls: { cafile: "ca.crt" } }), /Unknown field "cafile" in tls/);
  assert.throws(create({ tls: false }), /Cannot use boolean as tls/);
  const plain = { name: "TypeError", message: /which is not encrypted/ };
  assert.throws(create({ tls: {}, endpoints: [`https://${address}`, `http://${address}`] }), plain);
  await using client = create({ tls: {}, endpoints: [address, `https://${address}`] })();
  await assert.rejects(async () => client.maintenance.status({ endpoint: `http://${address}` }), plain);
  await create({ tls: undefined, endpoints: `http://${address}` })().close();
});
