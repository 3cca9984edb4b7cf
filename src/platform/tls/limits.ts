import { memoryLimitBytes } from "../host/index.ts";

/** Size of a certificate, key or bundle. A distribution's bundle has 250 KB; CRLs can be large. */
export const fileBytesMax: number = 64 * 1024 * 1024;

/** Interval at which the files are polled. With the poll that confirms it, a change is found within a second. */
export const pollIntervalMs = 600;
/** Files that do not match for this long are wrong, not just being replaced one after another. */
export const replacementMaxMs = 30_000;

/**
 * A longer handshake is aborted, as in upstream etcd. The time in the queue and the time in which the server does not
 * read the socket do not count: after a restart, thousands of clients wait for the server.
 */
export const handshakeMaxMs = 10_000;
/** Concurrent handshakes on one port; each takes 80 KB, and all a 16th of the memory. Further connections wait. */
export const handshakesMax = (): number => countWithin(1 / 16, 80_000);
/**
 * While others wait: maximum duration of a handshake, and how long a client may take to begin it. Pauses count here, or
 * clients that keep the server busy could also keep every slot.
 */
export const handshakeUnderLoadMaxMs = 3_000;
export const helloUnderLoadMaxMs = 1_000;
/** Handshakes aborted per event loop tick. */
export const abortedPerTick = 100;
/** Connections waiting for their handshake, at 4 KB each; further ones are closed. */
export const waitingMax = (): number => countWithin(1 / 32, 4_000);
/**
 * Handshakes begun per event loop tick: each takes about a millisecond in total, and there are thousands
 * after a restart.
 */
export const handshakesPerTick = 4;
/** Time budget for handshakes per tick. The others are then paused, and `resumedPerTick` resume in each later tick. */
export const handshakesMsPerTick = 3;
export const resumedPerTick = 4;

/** Timeout of the DNS lookups that match a peer's source IP against its certificate. */
export const nameCheckMaxMs = 5_000;

/** Certificates that expire sooner are logged, once a day. */
export const expiryWarningDays = 30;

function countWithin(memoryShare: number, bytesEach: number): number {
  return Math.min(10_000, Math.ceil((memoryLimitBytes() * memoryShare) / bytesEach));
}
