import { type MethodDescriptor, services } from "../../wire/protobuf/index.ts";
import {
  type Caller,
  CallLimit,
  type CallOptions,
  type ClientDeps,
  ClientError,
  clientLimits,
  closedError,
  type Metadata,
  Status,
} from "../light/index.ts";
import type { ConnectionUse } from "../policy/index.ts";
import { ClientStream, ResponseStream } from "./client-stream.ts";
import type { StreamConnection, StreamMethod } from "./stream-connection.ts";

const { Check } = services["grpc.health.v1.Health"];

interface Reached {
  readonly connection: StreamConnection;
  readonly metadata: Metadata;
}

interface Cancellable {
  cancel(reason?: ClientError): void;
}

/** Opens streams to the server that `Caller` selects, and tracks them so that closing the client cancels them. */
export class StreamOpener {
  readonly #deps: ClientDeps;
  readonly #caller: Caller<StreamConnection>;
  readonly #streams = new Map<Cancellable, Reached & { release(): void }>();

  constructor(caller: Caller<StreamConnection>, deps: ClientDeps) {
    this.#caller = caller;
    this.#deps = deps;
  }

  /** A bidirectional stream. `options` apply to connecting to a server. @throws {ClientError} */
  bidiStream<Request, Response>(
    method: StreamMethod<Request, Response>,
    options: CallOptions,
  ): Promise<ClientStream<Request, Response>> {
    return this.#caller.call(method.path, options, async (connection, metadata) =>
      this.#openBidi(method, { connection, metadata }),
    );
  }

  /**
   * Sends one request on a bidirectional stream and returns the first response; retried like a unary call.
   * @throws {ClientError}
   */
  once<Request, Response>(
    method: StreamMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): Promise<Response> {
    return this.#caller.call(method.path, options, async (connection, metadata, limit) => {
      const stream = this.#openBidi(method, { connection, metadata });
      const unsubscribe = limit.onEnd(() => stream.cancel());
      try {
        stream.send(request);
        for await (const response of stream.responses()) return response;
        throw limit.error ?? new ClientError({ code: Status.unavailable, message: "EOF" });
      } finally {
        unsubscribe();
        stream.cancel();
      }
    });
  }

  /** One request and many responses. Other servers are tried until the first response. @throws {ClientError} */
  async *serverStream<Request, Response>(
    method: StreamMethod<Request, Response>,
    request: Request,
    options: CallOptions,
  ): AsyncGenerator<Response> {
    const limit = new CallLimit(this.#deps, options);
    let stream: ResponseStream<Response> | undefined;
    limit.onEnd(() => stream?.cancel());
    // A slow reader may have a whole window left when the server has finished. The server then sees pings without a
    // call, and would disconnect, which discards the unread responses. Any response resets its count of such pings.
    const excusePings = setInterval(() => {
      if (stream !== undefined) this.callBeside(stream, Check, limit).catch(() => {});
    }, clientLimits.keepaliveTimeMsMin).unref();
    try {
      const begun = await this.#caller.call(method.path, options, async (connection, metadata) => {
        stream = this.#openResponses(method, { request, reached: { connection, metadata }, limit });
        const responses = stream.responses();
        return { first: await responses.next(), responses };
      });
      if (begun.first.done !== true) {
        yield begun.first.value;
        yield* begun.responses;
      }
      if (limit.error !== undefined) throw limit.error;
    } finally {
      clearInterval(excusePings);
      limit.end(closedError());
      stream?.cancel();
    }
  }

  close(reason: ClientError): void {
    for (const stream of [...this.#streams.keys()]) stream.cancel(reason);
  }

  /** Moves this stream and all others off its connection, which seems to be lost. */
  abandon(stream: Cancellable): void {
    const open = this.#streams.get(stream);
    if (open !== undefined) this.#caller.members.abandon(open.connection);
  }

  /** Sends a request with default values to the stream's own server, once. @throws {ClientError} */
  async callBeside<Response>(
    stream: Cancellable,
    { path, response }: Pick<MethodDescriptor<never, Response>, "path" | "response">,
    limit: CallLimit,
  ): Promise<Response> {
    const open = this.#streams.get(stream);
    if (open === undefined) throw closedError();
    const { tokens } = this.#caller;
    const token = await tokens.logInWithin(limit);
    const metadata: Metadata = token === "" ? [] : [["token", token]];
    try {
      return response.decode(await open.connection.send({ path, message: Buffer.alloc(0), metadata }, limit));
    } catch (error) {
      if (error instanceof ClientError) tokens.rejected(token, error);
      throw error;
    }
  }

  #openBidi<Request, Response>(
    method: StreamMethod<Request, Response>,
    { connection, metadata }: Reached,
  ): ClientStream<Request, Response> {
    const call = connection.openBidi(method, metadata);
    const stream: ClientStream<Request, Response> = new ClientStream(call, connection.endpoint, (error) =>
      this.#onEnd(stream, error),
    );
    this.#register(stream, { connection, metadata }, "move");
    return stream;
  }

  #openResponses<Request, Response>(
    method: StreamMethod<Request, Response>,
    call: { readonly request: Request; readonly reached: Reached; readonly limit: CallLimit },
  ): ResponseStream<Response> {
    const { connection, metadata } = call.reached;
    const stream: ResponseStream<Response> = new ResponseStream(
      connection.openResponses(method, { ...call, metadata }),
      connection.endpoint,
      (error) => this.#onEnd(stream, error),
    );
    // Its responses so far have been delivered, so it cannot start over at another member.
    this.#register(stream, call.reached, "wait");
    return stream;
  }

  #register(stream: Cancellable, reached: Reached, onStall: ConnectionUse["onStall"]): void {
    const cancel = (reason: ClientError): void => stream.cancel(reason);
    const untrack = reached.connection.track(cancel);
    const endUse = this.#caller.members.use(reached.connection, { kind: "stream", requestBytes: 0, onStall, cancel });
    const release = (): void => {
      untrack();
      endUse();
    };
    this.#streams.set(stream, { ...reached, release });
  }

  #onEnd(stream: Cancellable, error: ClientError | undefined): void {
    const open = this.#streams.get(stream);
    if (open === undefined) return;
    this.#streams.delete(stream);
    open.release();
    if (error === undefined) return;
    this.#caller.members.failed(open.connection, error);
    this.#caller.tokens.rejected(open.metadata.find(([name]) => name === "token")?.[1] ?? "", error);
  }
}
