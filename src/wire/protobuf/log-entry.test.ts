import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdserverpb } from "./generated/index.ts";
import { decodeEntry, encodeEntry } from "./log-entry.ts";
import { ProtobufError } from "./protobuf-error.ts";
import { nestTxn } from "./testing/nest-txn.ts";

const { InternalRaftRequest, PutRequest, Request, RequestOp, TxnRequest } = etcdserverpb;

function decodeRequest(data: Buffer): etcdserverpb.InternalRaftRequest {
  const content = decodeEntry(data);
  assert.equal(content.kind, "v3");
  return content.request;
}

const key = Buffer.from("k");
const putOf = (unknown: Buffer) => InternalRaftRequest.create({ put: PutRequest.create({ key, unknown }) });

test("a committed transaction is decoded at any depth", () => {
  const depth = 100_000;
  const leaf = TxnRequest.create({ success: [RequestOp.create({ requestPut: PutRequest.create({ key }) })] });
  let txn = decodeRequest(nestTxn(leaf, depth).entry).txn!;
  for (let level = 0; level < depth; level++) txn = txn.success[0]!.requestTxn!;
  assert.deepEqual(txn, leaf);
});

for (const [what, hex] of [
  ["a group", "9b06 0801 a306 a406 9c06"],
  ["a tag over 32 bits", "8880808080 01 05"],
  ["a known field with another wire type", "10 05"],
] as const) {
  test(`a committed request is decoded if upstream has preserved ${what} in it`, () => {
    const unknown = Buffer.from(hex.replaceAll(" ", ""), "hex");
    const request = putOf(unknown);
    assert.deepEqual(decodeRequest(InternalRaftRequest.encode(request)), request);
  });
}

test("a proposal has none of the client's unknown fields, wherever they are", () => {
  const { Compare, DeleteRangeRequest, RangeRequest } = etcdserverpb;
  // A varint of more than 64 bits, which upstream 3.7 cannot decode.
  const unknown = Buffer.from("9806ffffffffffffffffff7f", "hex");
  type Extra = { readonly unknown?: Buffer };
  const txnOf = (fields: Partial<etcdserverpb.TxnRequest>) => ({ txn: TxnRequest.create(fields) });
  const ops = (fields: Partial<etcdserverpb.RequestOp>) => [RequestOp.create(fields)];
  const places: ((extra: Extra) => Partial<etcdserverpb.InternalRaftRequest>)[] = [
    (extra) => ({ put: PutRequest.create(extra) }),
    (extra) => ({ deleteRange: DeleteRangeRequest.create(extra) }),
    (extra) => txnOf(extra),
    (extra) => txnOf({ compare: [Compare.create(extra)] }),
    (extra) => txnOf({ success: ops({ requestPut: PutRequest.create(), ...extra }) }),
    (extra) => txnOf({ success: ops({ requestPut: PutRequest.create(extra) }) }),
    (extra) => txnOf({ failure: ops({ requestRange: RangeRequest.create(extra) }) }),
    (extra) => txnOf({ failure: ops({ requestDeleteRange: DeleteRangeRequest.create(extra) }) }),
    (extra) => txnOf({ success: ops({ requestTxn: TxnRequest.create(extra) }) }),
  ];
  for (const place of places) {
    const plain = InternalRaftRequest.encode(InternalRaftRequest.create(place({})));
    assert.deepEqual(encodeEntry(InternalRaftRequest.create(place({ unknown }))), plain);
    assert.deepEqual(encodeEntry(InternalRaftRequest.create(place({}))), plain);
  }
});

// Upstream up to 3.7.4 takes such a field for "all keys from this one on", so it would delete more than an appliance.
test("a proposal omits an empty range end that the client has sent explicitly", () => {
  const propose = (hex: string) => {
    const deleteRange = etcdserverpb.DeleteRangeRequest.decode(Buffer.from(hex, "hex"));
    const txn = TxnRequest.create({ success: [RequestOp.create({ requestDeleteRange: deleteRange })] });
    return [{ deleteRange }, { txn }].map((fields) => encodeEntry(InternalRaftRequest.create(fields)));
  };
  assert.deepEqual(propose("0a016b1200"), propose("0a016b"));
});

test("a v2 request is recognised, and a corrupt v3 request is not mistaken for one", () => {
  for (const method of ["PUT", "POST", "DELETE", "QGET", "SYNC"]) {
    const request = Request.create({ id: 1n, method, path: "/1/a" });
    assert.deepEqual(decodeEntry(Request.encode(request)), { kind: "v2", request });
  }
  const damaged = InternalRaftRequest.encode(putOf(Buffer.from("1209", "hex")));
  assert.doesNotThrow(() => Request.decode(damaged));
  assert.throws(() => decodeEntry(damaged), ProtobufError);
});

test("a committed entry with a name that is not UTF-8 is decoded as release 1.0 decoded it", () => {
  const authRoleAdd = etcdserverpb.AuthRoleAddRequest.create({ name: "j?" });
  const data = InternalRaftRequest.encode(InternalRaftRequest.create({ authRoleAdd }));
  data[data.lastIndexOf("?")] = 0xe4;
  assert.equal(decodeRequest(data).authRoleAdd?.name, "j\ufffd");
});
