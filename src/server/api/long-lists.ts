import { type Clock, etcdError } from "../../platform/base/index.ts";
import { LargeMessage } from "../../wire/grpc/index.ts";
import type { PullSource } from "../../wire/http2/index.ts";
import { type Codec, encodeInParts } from "../../wire/protobuf/index.ts";
import { longListItems, pendingListBytesMax } from "./limits.ts";
import { PendingResponses } from "./pending-responses.ts";

interface List<Item, Response> {
  readonly items: readonly Item[];
  /** The response without its list. */
  readonly rest: Response;
  /** The fields for the list. */
  fields(some: readonly Item[]): Partial<Response>;
}

/** Responses with a list that may have a million items, such as the keys of a lease: a long one is encoded in parts. */
export class LongLists {
  readonly #clock: Pick<Clock, "yield">;
  readonly #pending = new PendingResponses(pendingListBytesMax);

  constructor(clock: Pick<Clock, "yield">) {
    this.#clock = clock;
  }

  /** @throws {EtcdError} if too many long responses are still being read */
  async respond<Item, Response>(
    codec: Codec<Response>,
    { items, rest, fields }: List<Item, Response>,
  ): Promise<Response | LargeMessage> {
    if (items.length <= longListItems) return { ...rest, ...fields(items) };
    const list = await encodeInParts(codec, items, {
      message: (some) => codec.create(fields(some)),
      pause: () => this.#clock.yield(),
    });
    const source = new ListSource(rest, [codec.encode(rest), ...list], () => this.#pending.remove(source.length));
    if (!this.#pending.add(source.length)) throw etcdError("RequestTooManyRequests");
    return new LargeMessage(source);
  }
}

/** An encoded response in parts. */
export class ListSource implements PullSource {
  readonly length: number;
  /** The response without its list. */
  readonly response: unknown;
  readonly #parts: Buffer[];
  readonly #onClose: () => void;
  #next = 0;

  constructor(response: unknown, parts: Buffer[], onClose: () => void) {
    this.response = response;
    this.length = parts.reduce((sum, part) => sum + part.length, 0);
    this.#parts = parts;
    this.#onClose = onClose;
  }

  pull(maxBytes: number): Buffer {
    while (this.#parts[this.#next]!.length === 0) this.#next++;
    const part = this.#parts[this.#next]!;
    this.#parts[this.#next] = part.subarray(maxBytes);
    return part.subarray(0, maxBytes);
  }

  close(): void {
    this.#parts.length = 0;
    this.#onClose();
  }
}
