import type { ServerDuplexStream } from "@grpc/grpc-js";

/** The server's side of a stream: the requests, and how to respond. */
export class ServedStream<Request, Answer> {
  readonly call: ServerDuplexStream<Request, Answer>;
  readonly #requests: Request[] = [];
  #waiting: (() => void) | undefined;

  constructor(call: ServerDuplexStream<Request, Answer>) {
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
export class ServedStreams<Request, Answer> {
  readonly #streams: ServedStream<Request, Answer>[] = [];
  #waiting: (() => void) | undefined;

  readonly serve = (call: ServerDuplexStream<Request, Answer>): void => {
    this.#streams.push(new ServedStream(call));
    this.#waiting?.();
  };

  async next(): Promise<ServedStream<Request, Answer>> {
    while (this.#streams.length === 0) {
      await new Promise<void>((resolve) => {
        this.#waiting = resolve;
      });
    }
    return this.#streams.shift()!;
  }
}
