import assert from "node:assert/strict";
import { test } from "node:test";
import { parsePort } from "./local-member.ts";

test("the port of a URL is found even if it is the default of its scheme", () => {
  assert.deepEqual(["https://a:443", "http://a:80", "http://[::1]:2379"].map(parsePort), [443, 80, 2379]);
});
