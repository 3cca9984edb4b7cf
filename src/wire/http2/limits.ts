import { assert } from "../../platform/base/index.ts";

const kib = 1024;
const mib = 1024 * kib;

/**
 * All limits of the engine. They bound what a peer can make this process hold or do; past one, the stream or the
 * connection ends with the named error. "Burst" and "per second" are a leaky bucket: a burst is allowed at once, then
 * the sustained rate.
 */
export interface Http2Limits {
  /** How often time-based limits are checked; also the resolution of every `...Seconds` below. */
  readonly sweepMs: number;
  /** From accept to the end of the client preface and its SETTINGS; TLS handshakes come before. */
  readonly prefaceSeconds: number;
  /** For the rest of a frame or header block: slow-loris. PROTOCOL_ERROR. */
  readonly partialFrameSeconds: number;
  /** Pending output of which the peer accepts nothing (zero window, or a TCP peer that does not read). */
  readonly sendStallSeconds: number;
  /** From GOAWAY after an error to the forced close of the socket. */
  readonly lingerSeconds: number;
  /** Largest frame payload accepted; RFC 9113's default, which is also all that gRPC clients send. FRAME_SIZE_ERROR. */
  readonly frameBytes: number;
  /**
   * Sum of name + value + 32 per field (RFC 9113 6.5.2): room for tokens; grpc-go's limit is 16 MiB. Rejected with 431.
   */
  readonly headerListBytes: number;
  /** Compressed header block over all its frames; larger than `headerListBytes` so that 431 can be sent. */
  readonly headerBlockBytes: number;
  /** CONTINUATION frames per header block (CVE-2024-27316 class). ENHANCE_YOUR_CALM. */
  readonly continuationFrames: number;
  /** Dynamic table size allowed to the peer's encoder, and the maximum for the local encoder; RFC 7541's default. */
  readonly headerTableBytes: number;
  /**
   * Open streams, whatever `maxConcurrentStreams` allows: they all end in one tick if the socket does. REFUSED_STREAM.
   */
  readonly openStreams: number;
  /** Receive window of a connection. A server returns it as the bytes arrive. FLOW_CONTROL_ERROR. */
  readonly connectionWindowBytes: number;
  /** Receive window of a stream: unread request bytes of one stream. FLOW_CONTROL_ERROR. */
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
   * Streams reset by the peer before their request was complete, or by the server because of a peer error
   * (CVE-2023-44487, CVE-2025-8671). ENHANCE_YOUR_CALM.
   */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /**
   * Complete requests that the peer cancels before the response: as many as may be open, since their deadlines may be
   * the same. Streams reset after a response do not count. ENHANCE_YOUR_CALM.
   */
  readonly cancelBurst: number;
  readonly cancelsPerSecond: number;
  /** PING and SETTINGS frames, which the server must acknowledge (CVE-2019-9512, CVE-2019-9515). ENHANCE_YOUR_CALM. */
  readonly controlBurst: number;
  readonly controlsPerSecond: number;
  /** Frames without effect: empty DATA, PRIORITY, frames on closed streams (CVE-2019-9518). ENHANCE_YOUR_CALM. */
  readonly idleFrameBurst: number;
  readonly idleFramesPerSecond: number;
  /** Ids of streams reset by the server, remembered to distinguish late frames from protocol errors. */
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
