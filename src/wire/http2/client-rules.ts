// RFC 9113's rules for the frames of a server.
import { ConnectionError, ErrorCode } from "./error-code.ts";
import { Flag, FrameType } from "./frame.ts";

interface Expected {
  /** The server's SETTINGS have not arrived. */
  readonly isGreeting: boolean;
  /** The stream whose header block is not finished. */
  readonly openBlockId: number | undefined;
  /** The first stream that the client has not opened. */
  readonly nextStreamId: number;
}

/** @throws {ConnectionError} PROTOCOL_ERROR for a frame that must not come now */
export function checkOrder(
  type: number,
  flags: number,
  streamId: number,
  { isGreeting, openBlockId, nextStreamId }: Expected,
): void {
  if (isGreeting && (type !== FrameType.settings || (flags & Flag.ack) !== 0)) {
    throw protocolError("the first frame is not SETTINGS");
  }
  if (type === FrameType.pushPromise) throw protocolError("server pushes although push is disabled");
  const isContinued = type === FrameType.continuation && streamId === openBlockId;
  if ((openBlockId !== undefined || type === FrameType.continuation) && !isContinued) {
    throw protocolError("a header block is not finished, or was never started");
  }
  const isOfConnection = type === FrameType.settings || type === FrameType.ping || type === FrameType.goAway;
  if (isOfConnection && streamId !== 0) throw protocolError("a connection-level frame has a stream ID");
  const isOfStream = type <= FrameType.rstStream && type !== FrameType.priority;
  if (isOfStream && (streamId === 0 || streamId >= nextStreamId)) {
    throw protocolError(`stream ${streamId} was never opened`);
  }
}

export function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.protocolError, message);
}

export function windowOverflow(): ConnectionError {
  return new ConnectionError(ErrorCode.flowControlError, "a window is over 2^31-1");
}

export function checkSize(isRight: boolean, frame: string): void {
  if (!isRight) throw new ConnectionError(ErrorCode.frameSizeError, `${frame} has an invalid length`);
}

export function controlFlood(): ConnectionError {
  return new ConnectionError(
    ErrorCode.enhanceYourCalm,
    "server does not read the acknowledgements of PING and SETTINGS",
  );
}

/** Describes a valid header block that cannot be at this position of a response. */
export function misplacedHeaders(isFirst: boolean): string {
  return isFirst ? "malformed header: missing HTTP status" : "server sent headers in the middle of a response";
}
