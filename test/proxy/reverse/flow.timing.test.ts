import assert from "node:assert/strict";
import { test } from "node:test";
import { mib, readBesideSlowClients, slowClients, values } from "./support/slow-clients.ts";

/** What each may hold: a window of 1 MiB, a queue of 256 KiB, and buffers of the system. */
const heldBytesMax = 4 * mib;

test("clients that do not read cost a proxy little memory", async (t) => {
  const grown = await readBesideSlowClients(t);
  t.diagnostic(`${Math.round(grown / mib)} MiB for ${slowClients} clients`);
  // The response of the client that reads passes meanwhile.
  assert.ok(grown < slowClients * heldBytesMax + values * mib, `${grown} bytes`);
});
