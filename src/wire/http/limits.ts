/** A client that reads nothing of a response for this long is disconnected, like a gRPC client. */
export const sendStallMs = 300_000;

/**
 * Maximum size of a request's JSON, relative to the largest encoded message. Base64 and field names make JSON longer.
 */
export const jsonBytesPerMessageByte = 8;
/**
 * Maximum number of requests decoded concurrently, by the size of their JSON. A decoded request may take forty times
 * that size. Smaller requests are decoded within a tick, and need no limit.
 */
export const decodingLanes = [
  { aboveBytes: 256 * 1024, requestsMax: 2 },
  { aboveBytes: 4 * 1024, requestsMax: 8 },
] as const;
/** Responses up to this size are sent whole. Larger ones are sent in pieces of about this size. */
export const pieceBytes = 64 * 1024;
/** Time spent on JSON per event loop tick. */
export const sliceMs = 2;
/**
 * HTTP/1.1 requests that may be queued after the one being served on a connection. Beyond it the connection is
 * closed.
 */
export const pipelinedRequestsMax = 1_000;
/** Maximum size of a websocket message. Beyond it the websocket is closed. */
export const websocketMessageBytesMax = 64 * 1024 ** 2;

/** A line of a JSON stream is collected up to this size, so that it can be sent as one chunk or websocket frame. */
export const wholeLineBytesMax = 64 << 20;
/** The memory overhead of a request or websocket, for its parser, streams and generators. */
export const requestStateBytes = 12 * 1024;
