import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { acceptPlainOrTls } from "./detect-tls.ts";
import { handshakeMaxMs } from "./limits.ts";

test("only a connection that sends nothing is closed after the timeout", async () => {
  const clock = new ManualClock();
  const sockets = [new PassThrough(), new PassThrough(), new PassThrough()] as const;
  const received: string[] = [];
  const plain = (socket: Socket) => void socket.on("data", (chunk) => received.push(`plain ${chunk}`));
  const secure = (socket: Socket) => void received.push(`secure ${socket.read().toString("hex")}`);
  for (const socket of sockets) acceptPlainOrTls(socket as unknown as Socket, { clock, plain, secure });
  sockets[0].write("GET");
  sockets[1].write(Buffer.from([22, 3]));
  await clock.yield();
  await clock.advance(handshakeMaxMs);
  assert.deepEqual(received.sort(), ["plain GET", "secure 1603"]);
  assert.deepEqual(
    sockets.map(({ destroyed }) => destroyed),
    [false, false, true],
  );
});
