import assert from "node:assert/strict";
import { test } from "node:test";
import { tuneRuntime } from "./prepare-process.ts";

test("without node:ffi, the process still gets its thread pool", (t) => {
  t.mock.property(process, "env", {});
  const load = t.mock.method(process, "getBuiltinModule", () => undefined);
  tuneRuntime();
  assert.equal(load.mock.callCount(), 1);
  assert.equal(process.env.UV_THREADPOOL_SIZE, "8");
});
