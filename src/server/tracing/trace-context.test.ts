import assert from "node:assert/strict";
import { test } from "node:test";
import { parseTraceparent } from "./trace-context.ts";

const [trace, span] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];

test("a traceparent header names the client's span", () => {
  const parsed = parseTraceparent(`00-${trace}-${span}-01`);
  assert.equal(parsed?.traceId.toString("hex"), trace);
  assert.equal(parsed?.spanId.toString("hex"), span);
  assert.equal(parsed?.isSampled, true);
  assert.equal(parseTraceparent(`00-${trace}-${span}-02`)?.isSampled, false);
  assert.equal(parseTraceparent(`01-${trace}-${span}-01-more`)?.isSampled, true);
});

test("invalid headers are ignored", () => {
  const zeros = "0".repeat(32);
  for (const text of [
    undefined,
    "",
    `00-${trace}-${span}`,
    `ff-${trace}-${span}-01`,
    `00-${trace}-${span}-01-more`,
    `00-${zeros}-${span}-01`,
    `00-${trace}-${zeros.slice(16)}-01`,
    `00-${trace.toUpperCase()}-${span}-01`,
  ]) {
    assert.equal(parseTraceparent(text), undefined);
  }
});
