import assert from "node:assert/strict";
import { test } from "node:test";
import { InvariantError } from "../../platform/base/index.ts";
import { formatStartFailure } from "./start-failure.ts";

test("a failure is reported in one line, with its cause", () => {
  const cause = new Error("IO error: LOCK:\nResource temporarily unavailable");
  const error = new Error("Cannot open the backend at /data/member/store", { cause });
  assert.equal(
    formatStartFailure(error),
    "Cannot open the backend at /data/member/store: IO error: LOCK: Resource temporarily unavailable",
  );
  assert.equal(formatStartFailure("text"), "text");
});

test("a bug is reported with its stack", () => {
  assert.match(formatStartFailure(new InvariantError("entries are applied in order")), /\n {4}at /);
});
