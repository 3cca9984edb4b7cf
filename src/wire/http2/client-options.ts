import type { Clock } from "../../platform/base/index.ts";
import type { OnInternalError } from "./internal-error.ts";
import type { Http2Limits } from "./limits.ts";

interface ClientConnectionEvents {
  /** The server's SETTINGS have arrived: requests may be sent. */
  onReady(): void;
  /** No more requests can be sent; running ones may continue. Called once. */
  onLeaving(reason: string): void;
  /** Called once, when the socket is closed. */
  onClosed(): void;
  /** The server has changed its SETTINGS, and may allow more streams. */
  onSettings?(): void;
  /** The server has violated the protocol; the connection is closed next. */
  onProtocolError?(message: string): void;
}

export interface ClientConnectionOptions extends ClientConnectionEvents {
  readonly clock: Pick<Clock, "after" | "soon" | "yield">;
  readonly limits: Http2Limits;
  /** @default throws the error as an uncaught exception */
  readonly onInternalError?: OnInternalError | undefined;
}
