import { assert } from "../../platform/base/index.ts";

const kib = 1024;
const mib = 1024 * kib;

/**
 * The limits of the HTTP/2 implementation, which bound the memory and work that a peer can cause. If a limit is
 * exceeded, the stream or connection ends with the error code named in parentheses. Each pair of `...Burst` and
 * `...PerSecond` configures a leaky bucket with that capacity and sustained rate.
 */
export interface Http2Limits {
  /** How often time-based limits are checked; also the resolution of every `...Seconds` below. */
  readonly sweepMs: number;
  /** The timeout for the client preface, and again for the client's SETTINGS. The TLS handshake is not included. */
  readonly prefaceSeconds: number;
  /** The timeout for completing a frame or header block, which stops slowloris attacks (PROTOCOL_ERROR). */
  readonly partialFrameSeconds: number;
  /** The timeout for a peer that accepts no output, because its window is zero or it does not read the socket. */
  readonly sendStallSeconds: number;
  /** How long to wait for the peer to acknowledge a shutdown, or to close its side after the final GOAWAY. */
  readonly lingerSeconds: number;
  /** The largest frame payload accepted. gRPC clients do not exceed RFC 9113's default (FRAME_SIZE_ERROR). */
  readonly frameBytes: number;
  /**
   * The maximum size of a header list, counted as name + value + 32 per field (RFC 9113 6.5.2). It leaves room for auth
   * tokens, although grpc-go allows 16 MiB. Larger lists are rejected with status 431.
   */
  readonly headerListBytes: number;
  /** The maximum size of a compressed header block. It exceeds `headerListBytes` so that a 431 can still be sent. */
  readonly headerBlockBytes: number;
  /** The maximum number of CONTINUATION frames per header block, against CVE-2024-27316 (ENHANCE_YOUR_CALM). */
  readonly continuationFrames: number;
  /** Dynamic table size allowed to the peer's encoder, and the maximum for the local encoder; RFC 7541's default. */
  readonly headerTableBytes: number;
  /**
   * The maximum number of open streams, even if `maxConcurrentStreams` allows more. It is limited because all streams
   * end in a single tick when the socket closes (REFUSED_STREAM).
   */
  readonly openStreams: number;
  /** The receive window of a connection. A server replenishes it as the bytes arrive (FLOW_CONTROL_ERROR). */
  readonly connectionWindowBytes: number;
  /** The receive window of a stream, which bounds its unread bytes (FLOW_CONTROL_ERROR). */
  readonly streamWindowBytes: number;
  /** Response bytes queued on one stream beyond which its producer is told to wait for `onDrain`. */
  readonly streamQueuedBytes: number;
  /** Bytes passed to the socket and not yet accepted by the kernel, beyond which reading and pulling stop. */
  readonly socketBytes: number;
  /** Output produced before yielding to the event loop; also about the most bulk data that waits in the socket. */
  readonly turnBytes: number;
  /** Frames read before yielding to the event loop: a client may send thousands of small requests at once. */
  readonly turnFrames: number;
  /**
   * Limits the streams that the peer resets before their request is complete, or that the server resets because of a
   * peer error. See CVE-2023-44487 and CVE-2025-8671 (ENHANCE_YOUR_CALM).
   */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /**
   * Limits the complete requests that the peer cancels before their response. The burst equals `openStreams`, because
   * all requests may have the same deadline. Resets of open streams whose response has begun do not count
   * (ENHANCE_YOUR_CALM).
   */
  readonly cancelBurst: number;
  readonly cancelsPerSecond: number;
  /**
   * Limits PING and SETTINGS frames, which the server must acknowledge. See CVE-2019-9512 and CVE-2019-9515
   * (ENHANCE_YOUR_CALM).
   */
  readonly controlBurst: number;
  readonly controlsPerSecond: number;
  /**
   * Limits frames without effect, such as empty DATA, PRIORITY and frames on closed streams. See CVE-2019-9518
   * (ENHANCE_YOUR_CALM).
   */
  readonly idleFrameBurst: number;
  readonly idleFramesPerSecond: number;
  /** How many IDs of reset streams the server remembers, to distinguish late frames from protocol errors. */
  readonly rememberedResets: number;
}

export const http2Limits: Http2Limits = {
  sweepMs: 1000,
  prefaceSeconds: 10,
  partialFrameSeconds: 30,
  sendStallSeconds: 300, // a suspended laptop may come back; a watch resumes by revision anyway
  lingerSeconds: 2,
  frameBytes: 16 * kib,
  headerListBytes: 64 * kib,
  headerBlockBytes: 128 * kib,
  continuationFrames: 32,
  headerTableBytes: 4096,
  openStreams: 100_000,
  connectionWindowBytes: 16 * mib,
  streamWindowBytes: 1 * mib,
  streamQueuedBytes: 1 * mib,
  socketBytes: 1 * mib,
  turnBytes: 512 * kib,
  turnFrames: 250,
  resetBurst: 5000,
  resetsPerSecond: 500,
  cancelBurst: 100_000,
  cancelsPerSecond: 20_000,
  controlBurst: 1000,
  controlsPerSecond: 100,
  idleFrameBurst: 10_000,
  idleFramesPerSecond: 1000,
  rememberedResets: 1024,
};

/** The limits with `overrides` applied; rejects combinations that cannot work. */
export function withLimits(overrides: Partial<Http2Limits>): Http2Limits {
  const limits = { ...http2Limits, ...overrides };
  assert(limits.headerListBytes <= limits.headerBlockBytes, "431 needs a block within its limit");
  assert(limits.streamWindowBytes <= limits.connectionWindowBytes, "a stream fits a connection");
  assert(limits.frameBytes >= 16 * kib, "RFC 9113 6.5.2: frames of 16 KiB are always legal");
  return limits;
}

/**
 * A client may fill the window of each stream without asking, so a small budget gets small windows. Larger messages
 * then take one more round trip.
 */
export function streamWindowFor(budgetBytes: number): number {
  return Math.min(http2Limits.streamWindowBytes, Math.max(64 * kib, Math.floor(budgetBytes / 1024)));
}
