import assert from "node:assert/strict";
import { test } from "node:test";
import { isConnectionRefused } from "./messages/reachability.ts";

const coded = (code: string): Error => Object.assign(new Error(`connect ${code}`), { code });

test("a refusal counts only if all addresses of a name refuse", () => {
  const refused = coded("ECONNREFUSED");
  assert.ok(isConnectionRefused(refused));
  assert.ok(isConnectionRefused(new AggregateError([refused, refused])));
  assert.ok(!isConnectionRefused(Object.assign(new AggregateError([refused, coded("ETIMEDOUT")]), refused)));
  assert.ok(!isConnectionRefused(new AggregateError([])));
  for (const code of ["ECONNRESET", "ETIMEDOUT", "EHOSTUNREACH", "ENETUNREACH", "ENOTFOUND"]) {
    assert.ok(!isConnectionRefused(coded(code)), code);
  }
  assert.ok(!isConnectionRefused("closed by the remote"));
});
