import type { ResponseHead } from "./response-head.ts";
import { Http2Stream, type StreamHost, type StreamReceiver } from "./stream.ts";

/**
 * Receives a response. `onReset` with REFUSED_STREAM means that the server has not processed the request, so it is safe
 * to retry. `onTrailers` is never called, because trailers are passed to `onHead`.
 */
export interface ResponseReceiver extends StreamReceiver {
  /** Receives the response's head or its trailers. `isLast` means that the response ends here. */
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
