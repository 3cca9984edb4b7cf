// etcd's gRPC API for tests: an independent HTTP/2 stack (grpc-js) and this project's codecs.
import { readFileSync } from "node:fs";
import {
  type ChannelCredentials,
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type ServiceError,
} from "@grpc/grpc-js";
import { etcdserverpb, type MethodDescriptor, services } from "../../src/wire/protobuf/index.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const { Watch } = services["etcdserverpb.Watch"];

/** A member under test may be slow, never stuck. */
const callWithinMs = 20_000;

/** Of a read while the leader changes. */
const triesMax = 10;

export interface CallOptions {
  /** @default 20000 */
  readonly withinMs?: number;
  /** Header fields, as `hasleader: true`. */
  readonly metadata?: Readonly<Record<string, string>>;
}

/** A call's failure as the client sees it. */
export interface CallError {
  /** gRPC status code: 14 is UNAVAILABLE. */
  readonly code: number;
  readonly details: string;
}

export type CallOutcome<Response> =
  { readonly kind: "answered"; readonly response: Response } | { readonly kind: "failed"; readonly error: CallError };

export interface WatchHandlers {
  onResponse(response: etcdserverpb.WatchResponse): void;
  onError(error: CallError): void;
}

/** PEM files. The server's certificate must also be for localhost. */
export interface ClientTls {
  readonly caFile: string;
  readonly cert: string;
  readonly key: string;
}

function credentialsOf(tls: ClientTls | undefined): ChannelCredentials {
  if (tls === undefined) return credentials.createInsecure();
  const [ca, key, cert] = [tls.caFile, tls.key, tls.cert].map((file) => readFileSync(file));
  return credentials.createSsl(ca, key, cert);
}

export class EtcdClient {
  readonly #client: Client;

  /** @param tls - For a member with TLS. */
  constructor(endpoint: string, tls?: ClientTls) {
    // Each client has its own connections, so that it does not wait for another client's backoff after a restart.
    this.#client = new Client(endpoint, credentialsOf(tls), {
      "grpc.use_local_subchannel_pool": 1,
      "grpc.max_receive_message_length": -1,
      // Finds a restarted member soon.
      "grpc.initial_reconnect_backoff_ms": 50,
      "grpc.max_reconnect_backoff_ms": 500,
      // The library does not support addresses as server names.
      ...(tls && { "grpc.ssl_target_name_override": "localhost" }),
    });
  }

  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    { withinMs = callWithinMs, metadata = {} }: CallOptions = {},
  ): Promise<CallOutcome<Response>> {
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(
        method.path,
        (message: Request) => method.request.encode(message),
        (bytes) => method.response.decode(bytes),
        request,
        metadataOf(metadata),
        { deadline: Date.now() + withinMs },
        (error: ServiceError | null, response?: Response) => {
          if (error === null && response !== undefined) resolve({ kind: "answered", response });
          else resolve({ kind: "failed", error: factsOf(error) });
        },
      );
    });
  }

  /**
   * Like `call`, but a failure fails the test. Reads that fail on a leader change are retried, as upstream clients
   * do.
   */
  async request<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response> {
    for (let tries = 1; ; tries++) {
      const outcome = await this.call(method, request, options);
      if (outcome.kind === "answered") return outcome.response;
      const { code, details } = outcome.error;
      // Servers return this error for reads only.
      if (details === "etcdserver: leader changed" && tries < triesMax) continue;
      throw new Error(`${method.name}: code ${code}: ${details}`);
    }
  }

  /** A bidirectional stream, without a deadline unless `withinMs` is given. */
  stream<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    options: Partial<CallOptions> = {},
  ): ClientDuplexStream<Request, Response> {
    return this.#client.makeBidiStreamRequest(
      method.path,
      (message: Request) => method.request.encode(message),
      (bytes) => method.response.decode(bytes),
      metadataOf(options.metadata ?? {}),
      options.withinMs === undefined ? {} : { deadline: Date.now() + options.withinMs },
    );
  }

  /** One request and its response on a new bidirectional stream. */
  exchange<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    { withinMs = callWithinMs, metadata = {} }: CallOptions = {},
  ): Promise<CallOutcome<Response>> {
    return new Promise((resolve) => {
      const stream = this.stream(method, { withinMs, metadata });
      stream.on("data", (response: Response) => {
        resolve({ kind: "answered", response });
        stream.cancel();
      });
      stream.on("error", (error) => resolve({ kind: "failed", error: factsOf(error) }));
      stream.on("end", () => resolve({ kind: "failed", error: { code: -1, details: "ended without an answer" } }));
      stream.write(request);
    });
  }

  /** All messages of a stream that the server ends. */
  collect<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    { withinMs = callWithinMs, metadata = {} }: CallOptions = {},
  ): Promise<CallOutcome<readonly Response[]>> {
    return new Promise((resolve) => {
      const response: Response[] = [];
      const stream = this.#client.makeServerStreamRequest(
        method.path,
        (message: Request) => method.request.encode(message),
        (bytes) => method.response.decode(bytes),
        request,
        metadataOf(metadata),
        { deadline: Date.now() + withinMs },
      );
      stream.on("data", (message: Response) => response.push(message));
      stream.on("error", (error) => resolve({ kind: "failed", error: factsOf(error) }));
      stream.on("end", () => resolve({ kind: "answered", response }));
    });
  }

  /** @returns a function that ends it */
  watch(
    create: Partial<etcdserverpb.WatchCreateRequest>,
    handlers: WatchHandlers,
    metadata: Readonly<Record<string, string>> = {},
  ): () => void {
    const stream = this.stream(Watch, { metadata });
    stream.on("data", (response: etcdserverpb.WatchResponse) => handlers.onResponse(response));
    stream.on("error", (error) => handlers.onError(factsOf(error)));
    stream.write(WatchRequest.create({ createRequest: WatchCreateRequest.create(create) }));
    return () => stream.cancel();
  }

  close(): void {
    this.#client.close();
  }
}

function metadataOf(fields: Readonly<Record<string, string>>): Metadata {
  const metadata = new Metadata();
  for (const [name, value] of Object.entries(fields)) metadata.set(name, value);
  return metadata;
}

function factsOf(error: Error | null): CallError {
  const code = error !== null && "code" in error ? Number(error.code) : -1;
  const details = error !== null && "details" in error ? String(error.details) : String(error);
  return { code, details };
}
