import { type Clock, etcdError, type Reservation } from "../../platform/base/index.ts";
import { LargeMessage } from "../../wire/grpc/index.ts";
import type { PullSource } from "../../wire/http2/index.ts";
import { type Codec, encodeInParts } from "../../wire/protobuf/index.ts";
import { longListItems } from "./limits.ts";

interface List<Item, Response> {
  readonly items: readonly Item[];
  /** The response without its list. */
  readonly rest: Response;
  readonly memory: Pick<Reservation, "tryGrow">;
  /** Returns the response fields that hold the given items. */
  fields(some: readonly Item[]): Partial<Response>;
}

/**
 * Builds responses whose list may have a million items, such as the keys of a lease. A long list is encoded in parts,
 * so that it does not block the event loop.
 */
export class LongLists {
  readonly #clock: Pick<Clock, "yield">;

  constructor(clock: Pick<Clock, "yield">) {
    this.#clock = clock;
  }

  /** @throws {EtcdError} RequestTooManyRequests if the memory budget has no room for a long list */
  async respond<Item, Response>(
    codec: Codec<Response>,
    { items, rest, fields, memory }: List<Item, Response>,
  ): Promise<Response | LargeMessage> {
    if (items.length <= longListItems) return { ...rest, ...fields(items) };
    const list = await encodeInParts(codec, items, {
      message(some) {
        const message = codec.create(fields(some));
        if (!memory.tryGrow(codec.size(message))) throw etcdError("RequestTooManyRequests");
        return message;
      },
      pause: () => this.#clock.yield(),
    });
    return new LargeMessage(new ListSource(rest, [codec.encode(rest), ...list]));
  }
}

/** An encoded response in parts. */
export class ListSource implements PullSource {
  readonly length: number;
  /** The response without its list. */
  readonly response: unknown;
  readonly #parts: Buffer[];
  #next = 0;

  constructor(response: unknown, parts: Buffer[]) {
    this.response = response;
    this.length = parts.reduce((sum, part) => sum + part.length, 0);
    this.#parts = parts;
  }

  pull(maxBytes: number): Buffer {
    while (this.#parts[this.#next]!.length === 0) this.#next++;
    const part = this.#parts[this.#next]!;
    this.#parts[this.#next] = part.subarray(maxBytes);
    return part.subarray(0, maxBytes);
  }

  close(): void {
    this.#parts.length = 0;
  }
}
