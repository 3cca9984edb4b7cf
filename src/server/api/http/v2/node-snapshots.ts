import { type Clock, etcdError } from "../../../../platform/base/index.ts";
import type { NodeSnapshot } from "../../../../store/v2store/index.ts";
import type { HttpResponse } from "../../../../wire/http/index.ts";
import { textInTurns } from "../../../../wire/http/index.ts";
import { longReadingsMax } from "./limits.ts";
import { type Headers, jsonLine } from "./responses.ts";

/** Responds with a node snapshot: in one body, or in chunks if there are many. */
export class Readings {
  readonly #clock: Clock;
  #long = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws {EtcdError} RequestTooManyRequests */
  answer(reading: NodeSnapshot, headers: Headers): HttpResponse {
    if (reading.isShort) return jsonLine(200, [...reading.json()].join(""), headers);
    if (this.#long >= longReadingsMax) throw etcdError("RequestTooManyRequests");
    return { status: 200, headers: { ...headers, "Content-Type": "application/json" }, body: this.#text(reading) };
  }

  async *#text(reading: NodeSnapshot): AsyncGenerator<string> {
    this.#long++;
    try {
      yield* textInTurns(reading.json(), this.#clock);
      yield "\n";
    } finally {
      this.#long--;
    }
  }
}
