import assert from "node:assert/strict";
import { test } from "node:test";
import type { MonotonicMs } from "../../platform/base/index.ts";
import { parseSimpleToken, SimpleTokens, simpleTokensMax } from "./simple-tokens.ts";

function start(ttlMs = 1_000) {
  const time = { nowMs: 0 };
  const clock = { monotonicMs: () => time.nowMs as MonotonicMs };
  return { time, tokens: new SimpleTokens({ clock, ttlMs }) };
}

test("a token expires some time after its last use", () => {
  const { tokens, time } = start();
  tokens.admit("ann", "abc");
  for (let n = 0; n < 5; n++) {
    time.nowMs += 850;
    assert.equal(tokens.userOf("abc"), "ann");
  }
  time.nowMs += 1_000;
  assert.equal(tokens.userOf("abc"), undefined);
  assert.equal(tokens.userOf("other"), undefined);
});

test("expired tokens are evicted, and so are the oldest if there are too many", () => {
  const { tokens, time } = start();
  tokens.admit("ann", "a");
  tokens.admit("ann", "b");
  time.nowMs += 1_000;
  tokens.admit("ann", "c");
  assert.equal(tokens.size, 1);
  for (let n = 0; n < simpleTokensMax; n++) tokens.admit("bob", `b${n}`);
  assert.equal(tokens.size, simpleTokensMax);
  assert.equal(tokens.userOf("c"), undefined);
  assert.equal(tokens.userOf("b0"), "bob");
});

test("a user's tokens are invalidated together, and none is stored for users with another token type", () => {
  const { tokens } = start();
  tokens.admit("ann", "a");
  tokens.admit("bob", "b");
  tokens.admit("bob", "");
  tokens.forget("ann");
  assert.deepEqual([tokens.userOf("a"), tokens.userOf("b"), tokens.size], [undefined, "bob", 1]);
  tokens.clear();
  assert.equal(tokens.userOf("b"), undefined);
});

test("a token consists of a random prefix and an index", () => {
  assert.deepEqual(parseSimpleToken("abc.17"), { letters: "abc", index: 17 });
  for (const text of ["", "abc", "abc.", ".17", "abc.x", "abc.1.2", "abc.-1", `abc.${"9".repeat(17)}`]) {
    assert.equal(parseSimpleToken(text), undefined);
  }
});
