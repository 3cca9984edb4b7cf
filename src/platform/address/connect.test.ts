import assert from "node:assert/strict";
import { once } from "node:events";
import { Socket } from "node:net";
import { test } from "node:test";
import { dialWith } from "./connect.ts";

test("if all addresses of a name fail, the message has each error", async () => {
  const socket = dialWith(() => new Socket());
  socket.destroy(new AggregateError([new Error("first"), new Error("second")]));
  await assert.rejects(once(socket, "connect"), { message: "first; second" });
});
