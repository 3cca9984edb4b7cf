// Like `EtcdClient`, with responses as plain objects: tests compare them field by field, even if servers disagree.
import type { ClientDuplexStream, ServiceError } from "@grpc/grpc-js";
import type { Codec, MethodDescriptor } from "../../src/wire/protobuf/index.ts";
import { EtcdClient } from "./etcd-client.ts";
import { type PlainMessage, plainOf } from "./plain-message.ts";

const responseWithinMs = 20_000;

/** The response: a message, or the status of an error. */
export type GrpcResult = { readonly message: PlainMessage } | { readonly code: number; readonly details: string };

export class GrpcClient {
  readonly #client: EtcdClient;

  /** @param endpoint `host:port` without TLS. */
  constructor(endpoint: string) {
    this.#client = new EtcdClient(endpoint);
  }

  close(): void {
    this.#client.close();
  }

  /** A unary call. Error statuses are responses; only errors without a status throw. */
  async call<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request): Promise<GrpcResult> {
    const outcome = await this.#client.call(method, request);
    if (outcome.kind !== "answered") return outcome.error;
    let plain: PlainMessage | undefined;
    return {
      // On demand: to convert a large response takes longer than to serve it.
      get message() {
        plain ??= plainOf(method.response, outcome.response);
        return plain;
      },
    };
  }

  stream<Request, Response>(method: MethodDescriptor<Request, Response>): GrpcStream<Request, Response> {
    return new GrpcStream(this.#client.stream(method), method.response);
  }
}

/** A bidirectional stream whose responses are queued in order until they are read. */
export class GrpcStream<Request, Response> {
  readonly #call: ClientDuplexStream<Request, Response>;
  readonly #codec: Codec<Response>;
  readonly #received: GrpcResult[] = [];
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor(call: ClientDuplexStream<Request, Response>, codec: Codec<Response>) {
    this.#call = call;
    this.#codec = codec;
    call.on("data", (response: Response) => this.#receive({ message: plainOf(this.#codec, response) }));
    call.on("error", (error: ServiceError) => {
      if (!this.#isClosed) this.#receive({ code: error.code, details: error.details });
    });
  }

  send(request: Request): void {
    this.#call.write(request);
  }

  /** The next response. @throws {Error} If there is none in time. */
  async next(timeoutMs = responseWithinMs): Promise<GrpcResult> {
    if (this.#received.length === 0) await this.#arrival(timeoutMs);
    const response = this.#received.shift();
    if (response === undefined) throw new Error(`no answer on the stream within ${timeoutMs} ms`);
    return response;
  }

  close(): void {
    this.#isClosed = true;
    this.#call.cancel();
  }

  #receive(response: GrpcResult): void {
    this.#received.push(response);
    this.#wake?.();
  }

  #arrival(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = () => {
        clearTimeout(timer);
        this.#wake = undefined;
        resolve();
      };
      const timer = setTimeout(finish, timeoutMs);
      this.#wake = finish;
    });
  }
}
