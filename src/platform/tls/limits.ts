import { memoryLimitBytes } from "../host/index.ts";

/** The maximum size of a TLS file. A distribution's CA bundle has only 250 KB, but CRLs can be large. */
export const fileBytesMax: number = 64 * 1024 * 1024;

/** Interval at which the files are polled. With the poll that confirms it, a change is found within a second. */
export const pollIntervalMs = 600;
/** Unusable files are logged as an error only after this time, because they may be replaced one after another. */
export const replacementMaxMs = 30_000;

/**
 * A longer handshake is aborted, as in upstream etcd. The time in the queue and the time in which the server does not
 * read the socket do not count: after a restart, thousands of clients wait for the server.
 */
export const handshakeMaxMs = 10_000;
/**
 * The limit on concurrent handshakes on one port. At 80 KB each, they may use 1/16 of the memory. Others are queued.
 */
export const handshakesMax = (): number => countWithin(1 / 16, 80_000);
/**
 * These shorter timeouts apply while all slots are taken and connections are queued. The first is for the whole
 * handshake, and the second for the client's first byte. Time spent paused by the throttle counts here, because clients
 * that keep the server busy could otherwise hold every slot.
 */
export const handshakeUnderLoadMaxMs = 3_000;
export const helloUnderLoadMaxMs = 1_000;
/** Handshakes aborted per event loop tick, at about 0.1 ms each. */
export const abortedPerTick = 50;
/** The limit on connections that wait for their handshake, at 4 KB each. Further connections are closed. */
export const waitingMax = (): number => countWithin(1 / 32, 4_000);
/**
 * Handshakes begun per event loop tick: each takes about a millisecond in total, and there are thousands
 * after a restart.
 */
export const handshakesPerTick = 4;
/** Time budget for handshakes per tick. The others are then paused, and `resumedPerTick` resume in each later tick. */
export const handshakesMsPerTick = 3;
export const resumedPerTick = 4;
/** Unfinished handshakes whose sockets are read at once. All may have to be paused in one tick, at about 5 µs each. */
export const readAtOnceMax = 1_000;
/** While there are more, this many give up their place at each interval: 10,000 sockets are read within about 1 s. */
export const rotatedAtOnce = 100;
export const rotationMs = 10;

/** Timeout of the DNS lookups that match a peer's source IP against its certificate. */
export const nameCheckMaxMs = 5_000;

/** Certificates that expire sooner are logged, once a day. */
export const expiryWarningDays = 30;

function countWithin(memoryShare: number, bytesEach: number): number {
  return Math.min(10_000, Math.ceil((memoryLimitBytes() * memoryShare) / bytesEach));
}
