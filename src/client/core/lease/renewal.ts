import { assert } from "../../../platform/base/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";

type Response = etcdserverpb.LeaseKeepAliveResponse;

/**
 * The responses for one reader of a lease that is kept alive. A slow reader loses the oldest responses, not the lease.
 */
export class RenewalReader {
  readonly #responses: Response[] = [];
  #end: { readonly error: Error | undefined } | undefined;
  #wake: (() => void) | undefined;

  push(response: Response): void {
    if (this.#responses.length === streamLimits.keepAliveResponses) this.#responses.shift();
    this.#responses.push(response);
    this.#wake?.();
  }

  end(error: Error | undefined): void {
    this.#end ??= { error };
    this.#wake?.();
  }

  /** The next response; undefined when the lease is gone or the reader was ended. */
  async next(): Promise<Response | undefined> {
    assert(this.#wake === undefined, "a lease's responses have one reader");
    while (this.#responses.length === 0) {
      if (this.#end?.error !== undefined) throw this.#end.error;
      if (this.#end !== undefined) return undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      this.#wake = undefined;
    }
    return this.#responses.shift();
  }
}

/** A lease that is kept alive; times on the client's clock. */
export interface Renewal {
  readonly leaseId: bigint;
  readonly readers: Set<RenewalReader>;
  /** When to renew it. */
  dueMs: number;
  /** When the pending request was sent, if there is one. */
  sentMs: number | undefined;
  ttlMs: number;
  /**
   * The time at which the lease counts as lost. It is measured from when the last acknowledged request was sent, not
   * from its response, because the server may have renewed the lease right after the request was sent.
   */
  deadlineMs: number;
}
