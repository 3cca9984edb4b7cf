import assert from "node:assert/strict";
import { test } from "node:test";
import { formatTlsError } from "./tls-errors.ts";

function failed(message: string, facts: object = {}): Error {
  return Object.assign(new Error(message), facts);
}

test("alerts of the other side have Go's names", () => {
  const of = (number: number) =>
    formatTlsError(failed(`0A00:error:0A00:SSL routines:ssl3_read_bytes:x:SSL alert number ${number}\n`));
  assert.equal(of(116), "remote error: tls: certificate required");
  assert.equal(of(48), "remote error: tls: unknown certificate authority");
  assert.match(of(7), /^0A00:error/);
});

test("other errors are reported in one line, with their own message", () => {
  assert.equal(formatTlsError(failed("read ECONNRESET\nmore")), "read ECONNRESET");
  assert.equal(formatTlsError("odd"), "odd");
});
