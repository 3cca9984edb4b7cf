import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { handshakesMsPerTick } from "./limits.ts";
import { HeldClock } from "./testing/held-clock.ts";
import { TestCa } from "./testing/test-ca.ts";
import { openReloader, openTlsPort, readGreeting } from "./testing/tls-port.ts";

/** Every tick uses up its time for handshakes. */
class BusyClock extends HeldClock {
  #busyMs = 0;

  override monotonicMs(): number {
    return super.monotonicMs() + this.#busyMs;
  }

  override soon(run: () => void): void {
    this.#busyMs += handshakesMsPerTick;
    super.soon(run);
  }
}

/** A port with a client that has connected and sends nothing. Its handshake begins in the next tick. */
async function withStalledClient(t: TestContext) {
  const ca = await TestCa.create(t);
  const { cert, key } = await ca.issue("server");
  const clock = new BusyClock();
  const { port, log } = await openTlsPort(t, await openReloader(t, { cert, key }), { clock });
  const stalled = connect(port, "127.0.0.1");
  t.after(() => stalled.destroy());
  const closed = once(stalled, "close");
  await once(stalled, "connect");
  const isAbortedAfterTenSeconds = async (): Promise<void> => {
    await clock.advance(9_750);
    assert.deepEqual(log.lines, []);
    await clock.advance(500);
    assert.match(log.lines.join(), /TLS handshake timed out after 10000 ms/);
    await closed;
  };
  return { clock, port, ca: await readFile(ca.caFile), isAbortedAfterTenSeconds };
}

test("a handshake is aborted ten seconds after the server began it, however long it was queued", async (t) => {
  const { clock, isAbortedAfterTenSeconds } = await withStalledClient(t);
  await clock.advance(60_000);
  await clock.nextTick();
  await isAbortedAfterTenSeconds();
});

test("the time in which the server does not read a socket does not count", async (t) => {
  const { clock, port, ca, isAbortedAfterTenSeconds } = await withStalledClient(t);
  await clock.nextTick();
  // This client's handshake pauses the other one until the next tick.
  const served = readGreeting(port, { ca });
  await clock.nextTick();
  assert.equal(await served, "hello");
  await clock.advance(60_000);
  await clock.nextTick();
  await isAbortedAfterTenSeconds();
});
