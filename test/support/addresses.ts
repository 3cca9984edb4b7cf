// Listen addresses of members. Ports must be known before members start, as each is configured with all the others, and
// remain theirs while they are down. Each test process has its own loopback addresses, 127.64.0.0 and above, so a
// member never reaches a member of another test.
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";

/** This process's own address. Process IDs of Linux have at most 22 bits. */
export const loopbackHost = [
  127,
  64 + ((process.pid >> 16) & 0x7f),
  (process.pid >> 8) & 0xff,
  process.pid & 0xff,
].join(".");

/** Two more addresses for this process, to simulate several machines. */
export const otherLoopbackHosts: readonly [string, string] = [
  loopbackHost.replace(/^127\.(\d+)/, (_, second) => `127.${Number(second) + 64}`),
  loopbackHost.replace(/^127\.(\d+)/, (_, second) => `127.${Number(second) + 128}`),
];

/** One more, for a machine that moves. */
export const spareLoopbackHost: string = loopbackHost.replace(
  /^127\.(\d+)/,
  (_, second) => `127.${Number(second) - 64}`,
);

/** `host:port`, reserved for this process. */
export async function freeAddress(): Promise<string> {
  return `${loopbackHost}:${await reservePort()}`;
}
