// Goal: nobody reads or writes without permission, whatever the request. Method: each request that names keys is sent
// by users with each kind of permission, for each relation between the granted and the requested keys, also to upstream
// etcd; all must agree with a model of ten lines. Among them are watches beyond the granted key (GHSA-xg4h-6gfc-h4m8)
// and nested transactions (CVE-2026-33343).
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { onBoth, startPair, stopPair } from "../../support/pair.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";
import {
  buffers,
  type Grant,
  type Span,
  startUsers,
  toVerdict,
  type UserClient,
  type Users,
  type Verdict,
} from "./support/users.ts";

const { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

/** Every key that makes a difference: those in the tests, the ones right after them, and the first and the last one. */
const allKeys = ["\x01", "a", "a\0", "b", "b\0", "c", "c\0", "d", "d\0", "e", "\xff"];
const isIn = (key: string, { key: begin, end = "" }: Span): boolean =>
  end === "" ? key === begin : key >= begin && (end === "\0" || key < end);
const isAllowed = (grants: readonly Grant[], kind: "READ" | "WRITE", asked: Span): boolean => {
  const counted = grants.filter((grant) => grant.kind === kind || grant.kind === "READWRITE");
  return allKeys.filter((key) => isIn(key, asked)).every((key) => counted.some((grant) => isIn(key, grant)));
};

const granted: Readonly<Record<string, readonly Span[]>> = {
  key: [{ key: "b" }],
  range: [{ key: "b", end: "d" }],
  joined: [{ key: "b", end: "c" }, { key: "c" }, { key: "c\0", end: "d" }],
  gap: [{ key: "b" }, { key: "c" }],
  open: [{ key: "b", end: "\0" }],
  all: [{ key: "\0", end: "\0" }],
  none: [],
};
const users: Users = Object.fromEntries(
  (["READ", "WRITE", "READWRITE"] as const).flatMap((kind) =>
    Object.entries(granted).map(([name, spans]) => [`${name}-${kind}`, spans.map((span) => ({ kind, ...span }))]),
  ),
);

const keys = ["a", "b", "c", "d"];
const singles: readonly Span[] = keys.map((key) => ({ key }));
const asked: readonly Span[] = [
  ...singles,
  ...keys.flatMap((key) =>
    [...keys, "e", "\0"].filter((end) => end > key || end === "\0").map((end) => ({ key, end })),
  ),
  { key: "\0", end: "\0" },
];

interface Operation {
  readonly needs: readonly ("READ" | "WRITE")[];
  /** First release of upstream etcd that checks it; earlier ones allow everybody, or do not know the request. */
  readonly sinceMinor?: number;
  readonly spans: readonly Span[];
  send(user: UserClient, span: Span): Promise<Verdict>;
}

const value = Buffer.from("value");
const range = (span: Span) => RangeRequest.create(buffers(span));
const put = (span: Span) => PutRequest.create({ ...buffers(span), value });
const deletion = (span: Span) => DeleteRangeRequest.create(buffers(span));
const inTxn = (operation: Partial<etcdserverpb.RequestOp>) =>
  TxnRequest.create({ success: [RequestOp.create(operation)] });
const txn = (make: (span: Span) => etcdserverpb.TxnRequest) => (user: UserClient, span: Span) =>
  user.try(KV.Txn, make(span));
const reads = { needs: ["READ"], spans: asked } as const;
const writes = { needs: ["WRITE"], spans: singles } as const;
const readsAndWrites = { needs: ["READ", "WRITE"], spans: singles } as const;

async function watch(user: UserClient, span: Span): Promise<Verdict> {
  const createRequest = WatchCreateRequest.create(buffers(span));
  const outcome = await user.exchange(Watch, WatchRequest.create({ createRequest }));
  if (outcome.kind === "failed") return toVerdict(outcome);
  return outcome.response.canceled ? outcome.response.cancelReason : "allowed";
}

const operations: Readonly<Record<string, Operation>> = {
  "a range": { ...reads, send: (user, span) => user.try(KV.Range, range(span)) },
  "a serializable range": {
    ...reads,
    send: (user, span) => user.try(KV.Range, { ...range(span), serializable: true }),
  },
  "a range that only counts": {
    ...reads,
    send: (user, span) => user.try(KV.Range, { ...range(span), countOnly: true }),
  },
  "a streamed range": {
    ...reads,
    sinceMinor: 7,
    send: async ({ client, options }, span) => toVerdict(await client.collect(KV.RangeStream, range(span), options)),
  },
  "a watch": { ...reads, sinceMinor: 5, send: watch },
  "a put": { ...writes, send: (user, span) => user.try(KV.Put, put(span)) },
  "a put with prev_kv": {
    ...readsAndWrites,
    send: (user, span) => user.try(KV.Put, { ...put(span), prevKv: true }),
  },
  "a deletion": { ...writes, spans: asked, send: (user, span) => user.try(KV.DeleteRange, deletion(span)) },
  "a deletion with prev_kv": {
    ...readsAndWrites,
    spans: asked,
    send: (user, span) => user.try(KV.DeleteRange, { ...deletion(span), prevKv: true }),
  },
  "a comparison": { ...reads, send: txn((span) => TxnRequest.create({ compare: [Compare.create(buffers(span))] })) },
  "a range in a transaction": { ...reads, send: txn((span) => inTxn({ requestRange: range(span) })) },
  "a range in the branch that is not taken": {
    ...reads,
    send: txn((span) => TxnRequest.create({ failure: [RequestOp.create({ requestRange: range(span) })] })),
  },
  "a put in a transaction": { ...writes, send: txn((span) => inTxn({ requestPut: put(span) })) },
  "a put with prev_kv in a transaction": {
    ...readsAndWrites,
    sinceMinor: 5,
    send: txn((span) => inTxn({ requestPut: { ...put(span), prevKv: true } })),
  },
  "a deletion in a transaction": {
    ...writes,
    spans: asked,
    send: txn((span) => inTxn({ requestDeleteRange: deletion(span) })),
  },
  "a range in a transaction within another": {
    ...reads,
    sinceMinor: 5,
    send: txn((span) => inTxn({ requestTxn: inTxn({ requestRange: range(span) }) })),
  },
  "a put in a transaction within two others": {
    ...writes,
    sinceMinor: 5,
    send: txn((span) => inTxn({ requestTxn: inTxn({ requestTxn: inTxn({ requestPut: put(span) }) }) })),
  },
};

test("what users may do follows from their permissions alone, as in upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const pair = await startPair();
  t.after(() => stopPair(pair));
  const served = await onBoth(pair, ({ endpoint }) => startUsers(endpoint, users));
  t.after(() => {
    for (const { client } of Object.values(served)) client.close();
  });
  for (const [what, { needs, sinceMinor = 0, spans, send }] of Object.entries(operations)) {
    const isComparable = upstreamMinor() >= sinceMinor;
    for (const [name, grants] of Object.entries(users)) {
      const askedOf = (side: "subject" | "upstream") =>
        Promise.all(spans.map((span) => send(served[side].as(name), span)));
      const [subject, upstream] = await Promise.all([
        askedOf("subject"),
        isComparable ? askedOf("upstream") : undefined,
      ]);
      for (const [place, span] of spans.entries()) {
        const text = `${what}: ${name} asks for ${JSON.stringify(span)}`;
        const allowed = needs.every((kind) => isAllowed(grants, kind, span));
        assert.equal(subject[place] === "allowed", allowed, `${text}: ${subject[place]}`);
        if (upstream !== undefined) assert.equal(subject[place], upstream[place], text);
      }
    }
  }
});
