import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { readChunk } from "./read-chunk.ts";

test("chunks are returned whether they arrive before or after the call, and then the end", async () => {
  const body = new PassThrough();
  body.write("a");
  assert.equal(`${await readChunk(body)}`, "a");
  const waiting = readChunk(body);
  body.end("b");
  assert.equal(`${await waiting}`, "b");
  assert.deepEqual([await readChunk(body), await readChunk(body)], [undefined, undefined]);
  assert.equal(body.listenerCount("readable"), 0);
});

test("a body that is destroyed before its end is an error, also with unread chunks", async () => {
  const [waitedFor, unread] = [new PassThrough(), new PassThrough()];
  const waiting = readChunk(waitedFor);
  waitedFor.destroy(new Error("reset"));
  await assert.rejects(waiting, /reset/);
  unread.write("a");
  unread.destroy();
  await assert.rejects(readChunk(unread), /aborted/);
});
