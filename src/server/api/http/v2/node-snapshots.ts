import { type Clock, etcdError } from "../../../../platform/base/index.ts";
import type { NodeSnapshot } from "../../../../store/v2store/index.ts";
import type { HttpResponse } from "../../../../wire/http/index.ts";
import { streamText } from "../../../../wire/http/index.ts";
import { largeReadsMax } from "./limits.ts";
import { type Headers, jsonLine } from "./responses.ts";

/** Responds with a node snapshot: in one body, or in chunks if there are many. */
export class NodeSnapshotResponder {
  readonly #clock: Clock;
  #long = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws {EtcdError} RequestTooManyRequests */
  respond(snapshot: NodeSnapshot, headers: Headers): HttpResponse {
    if (snapshot.isShort) return jsonLine(200, [...snapshot.json()].join(""), headers);
    if (this.#long >= largeReadsMax) throw etcdError("RequestTooManyRequests");
    return { status: 200, headers: { ...headers, "Content-Type": "application/json" }, body: this.#text(snapshot) };
  }

  async *#text(snapshot: NodeSnapshot): AsyncGenerator<string> {
    this.#long++;
    try {
      yield* streamText(snapshot.json(), this.#clock);
      yield "\n";
    } finally {
      this.#long--;
    }
  }
}
