import assert from "node:assert/strict";
import { test } from "node:test";
import { FirstHeads } from "./first-heads.ts";
import { HeadCache } from "./head-cache.ts";
import { HpackDecoder } from "./hpack-decoder.ts";
import { http2Limits } from "./limits.ts";
import { type RequestHead, readRequestHead } from "./request-head.ts";

// :method POST, :scheme http, :path /; then "a" as a literal that is not added to the table, or is.
const plain = Buffer.from("838684", "hex");
const literal = Buffer.from("83868400016101", "hex");
const valueX = Buffer.concat([literal, Buffer.from("x")]);
const entering = Buffer.from("83868440016101 78".replace(" ", ""), "hex");
const dynamic = Buffer.from("838684be", "hex");

function setUp(firstHeads?: FirstHeads<RequestHead>) {
  const decoder = new HpackDecoder(http2Limits);
  const cache = new HeadCache(decoder, readRequestHead, firstHeads);
  const head = (block: Buffer) => cache.find(block, 0, block.length) ?? cache.read(block, 0, block.length);
  return { cache, head };
}

test("equal blocks return the same head", () => {
  const { head } = setUp();
  assert.equal(head(plain), head(plain));
  assert.equal(head(valueX), head(valueX));
  assert.notEqual(head(plain), head(valueX));
});

test("a block that changes the dynamic table is decoded every time", () => {
  const { cache, head } = setUp();
  assert.notEqual(head(entering), head(entering));
  assert.equal(cache.find(entering, 0, entering.length), undefined);
});

test("a change of the table invalidates cached heads", () => {
  const { head } = setUp();
  head(entering);
  assert.equal(head(dynamic)?.get("a"), "x");
  head(Buffer.from("83868440016101 79".replace(" ", ""), "hex"));
  assert.equal(head(dynamic)?.get("a"), "y");
});

test("blocks with the same cache slot are not confused", () => {
  const { head } = setUp();
  for (let round = 0; round < 2; round++) {
    for (let value = 0x21; value < 0x7f; value++) {
      const block = Buffer.concat([literal, Buffer.from([value])]);
      assert.equal(head(block)?.get("a"), String.fromCharCode(value));
    }
  }
});

test("connections that begin with the same block share its head, and each can refer to its fields", () => {
  const firstHeads = new FirstHeads<RequestHead>();
  const [one, other] = [setUp(firstHeads), setUp(firstHeads)];
  const shared = one.head(entering);
  assert.equal(shared?.get("a"), "x");
  assert.equal(other.head(entering), shared);
  for (const { head } of [one, other]) assert.equal(head(dynamic)?.get("a"), "x");
  // The second time, it adds another field.
  assert.notEqual(other.head(entering), shared);
});

test("a connection that has resized its table does not share heads", () => {
  const firstHeads = new FirstHeads<RequestHead>();
  const resizing = Buffer.concat([Buffer.from("20", "hex"), entering]);
  const [one, other] = [setUp(firstHeads), setUp(firstHeads)];
  for (const { head } of [one, other]) {
    assert.equal(head(resizing)?.get("a"), "x");
    assert.throws(() => head(dynamic), /out of range/);
  }
  assert.notEqual(one.head(plain), undefined);
});

test("only the newest first heads are kept", () => {
  const firstHeads = new FirstHeads<RequestHead>();
  const blockOf = (n: number) => Buffer.concat([entering.subarray(0, -1), Buffer.from([0x21 + n])]);
  const heads = Array.from({ length: 80 }, (_, n) => setUp(firstHeads).head(blockOf(n)));
  assert.notEqual(setUp(firstHeads).head(blockOf(0)), heads[0]);
  assert.equal(setUp(firstHeads).head(blockOf(79)), heads[79]);
});
