import assert from "node:assert/strict";
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { join } from "./forwarder.ts";

const socket = () => new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() }) as Socket;

for (const ending of ["the server closes", "the gateway cuts it"]) {
  test(`a half-closed connection leaves no timer after ${ending}`, async () => {
    const clock = new ManualClock();
    const [client, server] = [socket(), socket()];
    join(client, server, clock);
    client.push(null);
    await clock.yield();
    assert.equal(clock.pendingTimers, 1);
    if (ending === "the server closes") server.push(null);
    else client.destroy();
    await clock.yield();
    assert.deepEqual([client.destroyed, server.destroyed, clock.pendingTimers], [true, true, 0]);
  });
}
