import { etcdError } from "../../platform/base/index.ts";

/** Encoded responses that clients have not read yet, over all connections of a server. */
export const unreadResponseBytesMax: number = 1024 ** 3;

/** Limits the memory of unread responses. A response is checked before it is encoded. */
export class ResponseBudget {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** @throws {EtcdError} RequestTooManyRequests. A single response may have any size. */
  check(bytes: number): void {
    if (this.#bytes > 0 && this.#bytes + bytes > this.#bytesMax) {
      throw etcdError("RequestTooManyRequests");
    }
  }

  add(bytes: number): void {
    this.#bytes += bytes;
  }

  remove(bytes: number): void {
    this.#bytes -= bytes;
  }
}
