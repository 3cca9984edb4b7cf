import assert from "node:assert/strict";
import { test } from "node:test";
import { ManualClock } from "../../../platform/base/testing/manual-clock.ts";
import { LargeMessage, type ServerCall, unary } from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { openCall } from "../testing/open-call.ts";
import type { Limits, PrefixLimits } from "./limits-table.ts";
import { UserLimits } from "./user-limits.ts";

const { PutRequest, RangeRequest, WatchCreateRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];

const none: Limits = {
  requestsPerSecond: undefined,
  bytesInFlight: undefined,
  watches: undefined,
  prefixes: new Map(),
};

function setUp(limits: Partial<Limits>, stored: ReadonlyMap<string, number> = new Map()) {
  const clock = new ManualClock();
  const sum = (sizes: readonly number[]) => sizes.reduce((all, one) => all + one, 0);
  const sizeBelow = () => ({
    keys: stored.size,
    bytes: sum([...stored.values()]),
    stop() {},
    async counted() {},
    async sizeOf(keys: Iterable<string>) {
      const sizes = [...keys].flatMap((key) => stored.get(key) ?? []);
      return { keys: sizes.length, bytes: sum(sizes) };
    },
  });
  const member = {
    users: { isAuthEnabled: true, identify: ({ token }: { token: string }) => ({ user: token }) },
    kv: { sizeBelow },
  } as unknown as ConstructorParameters<typeof UserLimits>[0]["member"];
  const table = { default: { ...none, ...limits }, users: new Map() };
  const userLimits = new UserLimits({ member, clock }, table);
  const openCallAs = (user: string, receivedBytes = 10): ServerCall & { giveUp(): void } =>
    Object.assign(openCall({ token: user }), { receivedBytes });
  const send = async (
    user: string,
    {
      shape = KV.Range,
      request = RangeRequest.create(),
      bytes = 10,
      answer = "answer",
      call = openCallAs(user, bytes),
    }: Asked = {},
  ): Promise<unknown> => {
    const response = { size: () => 1, writeBefore: () => 0 };
    const method = userLimits.over(unary({ ...(shape as typeof KV.Range), response }, () => answer as never));
    assert.equal(method.kind, "unary");
    try {
      return await (method.kind === "unary" && method.handle(request, call));
    } catch (error) {
      return (error as Error).message;
    }
  };
  return { clock, userLimits, openCallAs, send };
}

interface Asked {
  readonly shape?: { readonly path: string };
  readonly request?: unknown;
  readonly bytes?: number;
  readonly answer?: unknown;
  readonly call?: ServerCall;
}

test("requests per second are limited for each user, except for root and for changes of leases", async () => {
  const { clock, send } = setUp({ requestsPerSecond: 2 });
  const refused = 'etcdserver: limit of user "ann" exceeded: requests-per-second, at most 2';
  const asked = async (user: string) => [await send(user), await send(user), await send(user)];
  assert.deepEqual(await asked("ann"), ["answer", "answer", refused]);
  assert.deepEqual(await asked("bob"), ["answer", "answer", refused.replace("ann", "bob")]);
  assert.deepEqual(await asked("root"), ["answer", "answer", "answer"]);
  assert.equal(await send("ann", { shape: Lease.LeaseRevoke }), "answer");
  assert.equal(await send("ann", { shape: KV.Compact }), "answer");
  assert.equal(await send("ann", { shape: Lease.LeaseLeases }), refused);
  assert.equal(await send("ann", { shape: Lease.LeaseTimeToLive }), refused);
  await clock.advance(500);
  assert.deepEqual([await send("ann"), await send("ann")], ["answer", refused]);
});

test("bytes are in flight until the request completes and a large response is read", async () => {
  const { send, openCallAs } = setUp({ bytesInFlight: 1_000_000 });
  const refused = 'etcdserver: limit of user "ann" exceeded: bytes-in-flight, at most 1000000';
  assert.equal(await send("ann", { bytes: 1_000_001 }), refused);
  const large = () => new LargeMessage({ length: 600_000, pull: () => undefined });
  const call = openCallAs("ann");
  assert.ok((await send("ann", { answer: large(), call })) instanceof LargeMessage);
  assert.equal(await send("ann", { answer: large() }), refused);
  assert.equal(await send("ann", { bytes: 400_001 }), refused);
  call.giveUp();
  assert.ok((await send("ann", { answer: large() })) instanceof LargeMessage);
});

test("watches of all streams of a user are counted, and identical ones through proxies once", () => {
  const { userLimits, openCallAs } = setUp({ watches: 3 });
  const [direct, proxied] = [openCallAs("ann"), openCall({ token: "ann", via: "2 proxy" })];
  const admit = (call: ServerCall, fields = {}) =>
    userLimits.admitWatch(call, WatchCreateRequest.create({ key: Buffer.from("k"), ...fields }));
  const held = [admit(direct), admit(direct), admit(proxied), admit(proxied, { startRevision: 5n, watchId: 7n })];
  const [first, , ...identical] = held as (() => void)[];
  assert.deepEqual(new Set(held.map((one) => typeof one)), new Set(["function"]));
  const isRejected = (outcome: unknown) => /"ann" exceeded: watches, at most 3$/.test(`${outcome}`);
  assert.ok(isRejected(admit(direct)));
  assert.ok(isRejected(admit(proxied, { prevKv: true })));
  assert.ok(!isRejected(admit(openCallAs("bob"))));
  first!();
  assert.ok(!isRejected(admit(direct)));
  identical[0]!();
  assert.ok(isRejected(admit(direct)));
  identical[1]!();
  assert.ok(!isRejected(admit(direct)));
});

test("a full prefix accepts no further keys or bytes, but replacements of the same size", async () => {
  const stored = new Map([
    ["a/1", 50],
    ["a/2", 50],
  ]);
  const put = (key: string, size: number) => ({
    shape: KV.Put,
    request: PutRequest.create({ key: Buffer.from(key), value: Buffer.alloc(size - key.length) }),
  });
  const below = (limits: PrefixLimits) => setUp({ prefixes: new Map([["a/", limits]]) }, stored);
  const keys = below({ keys: 2, bytes: undefined });
  const refused = 'etcdserver: limit of user "ann" exceeded: ';
  assert.equal(await keys.send("ann", put("a/3", 9)), `${refused}keys below "a/", at most 2`);
  assert.equal(await keys.send("ann", put("a/1", 999)), "answer");
  assert.equal(await keys.send("ann", put("b", 9)), "answer");
  const bytes = below({ keys: undefined, bytes: 100 });
  assert.equal(await bytes.send("ann", put("a/1", 50)), "answer");
  assert.equal(await bytes.send("ann", put("a/1", 51)), `${refused}bytes below "a/", at most 100`);
  const overfull = below({ keys: 1, bytes: 10 });
  assert.equal(await overfull.send("ann", put("a/1", 20)), "answer");
});

test("without authentication, the gateway header does not bypass the limits of a certificate's CN", async () => {
  const member = {
    users: { isAuthEnabled: false, identify: () => assert.fail() },
    kv: { sizeBelow: () => assert.fail() },
  };
  const users = new Map([["ann", { ...none, requestsPerSecond: 1 }]]);
  const limits = new UserLimits({ member, clock: new ManualClock() }, { default: none, users });
  const marked = openCall({ "grpcgateway-accept": "" });
  const call = { ...marked, peer: { ...marked.peer, commonNames: ["ann"] } };
  assert.equal(typeof limits.admitWatch(call, WatchCreateRequest.create()), "function");
  assert.match(`${limits.admitWatch(call, WatchCreateRequest.create())}`, /"ann" exceeded: requests/);
});
