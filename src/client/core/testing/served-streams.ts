import type { ServerDuplexStream } from "@grpc/grpc-js";

/** The server's side of a stream: the requests, and how to respond. */
export class ServedStream<Request, Response> {
  readonly call: ServerDuplexStream<Request, Response>;
  readonly #requests: Request[] = [];
  #waiting: (() => void) | undefined;

  constructor(call: ServerDuplexStream<Request, Response>) {
    this.call = call;
    call.on("data", (request: Request) => {
      this.#requests.push(request);
      this.#waiting?.();
    });
  }

  /** Requests received and not yet read. */
  get pending(): number {
    return this.#requests.length;
  }

  /** The next request. */
  async request(): Promise<Request> {
    while (this.#requests.length === 0) {
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    return this.#requests.shift()!;
  }

  fail(code: number, details: string): void {
    this.call.emit("error", { code, details });
  }
}

/** The streams that clients open, in order. */
export class ServedStreams<Request, Response> {
  readonly #streams: ServedStream<Request, Response>[] = [];
  #waiting: (() => void) | undefined;

  readonly serve = (call: ServerDuplexStream<Request, Response>): void => {
    this.#streams.push(new ServedStream(call));
    this.#waiting?.();
  };

  async next(): Promise<ServedStream<Request, Response>> {
    while (this.#streams.length === 0) {
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    return this.#streams.shift()!;
  }
}
