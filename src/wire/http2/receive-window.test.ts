import assert from "node:assert/strict";
import { test } from "node:test";
import { ConnectionError, ErrorCode } from "./error-code.ts";
import { ReceiveWindow } from "./receive-window.ts";

test("consumed bytes are returned to the window once they are a quarter of it", () => {
  const given: [number, number][] = [];
  const window = new ReceiveWindow(1_000, { windowUpdate: (streamId, bytes) => given.push([streamId, bytes]) });
  window.take(400);
  window.consume(249);
  assert.deepEqual(given, []);
  window.consume(1);
  window.consume(150);
  assert.deepEqual(given, [[0, 250]]);
});

test("a client may send the whole window, and then only what was returned to it", () => {
  const window = new ReceiveWindow(1_000, { windowUpdate() {} });
  window.take(1_000);
  window.consume(600);
  window.take(600);
  const isExcess = (error: unknown): boolean =>
    error instanceof ConnectionError && error.code === ErrorCode.flowControlError;
  assert.throws(() => window.take(1), isExcess);
});
