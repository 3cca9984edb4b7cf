import type { PullSource } from "../http2/index.ts";

/**
 * A response too big to be encoded at once: its encoded length is known, its bytes are generated in slices while the
 * client reads them. A unary handler returns it instead of a message, and a streaming one passes it to `sendLarge`.
 */
export class LargeMessage {
  readonly source: PullSource;

  constructor(source: PullSource) {
    this.source = source;
  }
}
