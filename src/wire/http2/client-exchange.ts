import type { ResponseHead } from "./response-head.ts";
import { Http2Stream, type StreamHost, type StreamReceiver } from "./stream.ts";

/**
 * Receives a response. `onReset` with REFUSED_STREAM: the server has not processed the request, so that any request may
 * be repeated. `onTrailers` is not called, as trailers come to `onHead`.
 */
export interface ResponseReceiver extends StreamReceiver {
  /** The response's head, or its trailers. `isLast`: nothing follows. */
  onHead(head: ResponseHead, isLast: boolean): void;
  /** The response is malformed; `onReset` follows. */
  onViolation?(reason: string): void;
}

/** A request and its response. */
export class Exchange extends Http2Stream {
  readonly response: ResponseReceiver;
  hasHead = false;

  constructor(
    id: number,
    host: StreamHost,
    options: { sendBytes: number; receiveBytes: number; response: ResponseReceiver },
  ) {
    super(id, host, options);
    this.response = options.response;
    this.receiver = options.response;
  }
}
