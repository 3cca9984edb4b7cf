import assert from "node:assert/strict";
import { test } from "node:test";
import { withTimeout } from "./headers.ts";

test("a remaining timeout of weeks still has at most eight digits", () => {
  assert.deepEqual(withTimeout([["grpc-timeout", "1000H"]], 3_599_999_000), [["grpc-timeout", "3599999S"]]);
});
