// Implements what all clients share, whatever their transport: choosing a server, attaching the token, and retrying.
import { apiVersion, assert } from "../../platform/base/index.ts";
import {
  type Codec,
  type etcdserverpb,
  type MethodDescriptor,
  ProtobufError,
  services,
} from "../../wire/protobuf/index.ts";
import { CallLimit } from "./call-limit.ts";
import { ClientError, closedError } from "./client-error.ts";
import type { CallOptions, ClientSettings, Metadata, UnaryCaller } from "./client-options.ts";
import type { Connection } from "./connection.ts";
import { Dialer } from "./dialer.ts";
import { attemptPauseMs, needsNewToken, shouldRetry } from "./retry-rules.ts";
import { Status } from "./status.ts";
import { TokenSource } from "./token-source.ts";

const { Authenticate } = services["etcdserverpb.Auth"];

/** The version of etcd's API that this client speaks; servers count clients by version. */
const clientVersion: Metadata = [["client-api-version", apiVersion]];
const requiresLeader: Metadata = [["hasleader", "true"]];

interface Attempted {
  readonly path: string;
  readonly attempt: number;
  readonly endpoint: string | undefined;
}

/** One attempt at one server. */
type Attempt<C, T> = (connection: C, metadata: Metadata, limit: CallLimit) => Promise<T>;

export class Caller<C extends Connection> implements UnaryCaller {
  readonly endpoints: readonly string[];
  readonly #settings: ClientSettings;
  readonly #dialer: Dialer<C>;
  readonly #tokens: TokenSource | undefined;
  readonly #limits = new Set<CallLimit>();
  #isClosed = false;

  /** `connections`: one for each endpoint, in the same order. */
  constructor(settings: ClientSettings, connections: readonly C[]) {
    this.#settings = settings;
    this.endpoints = settings.endpoints.map(({ text }) => text);
    this.#dialer = new Dialer(connections, settings);
    const { credentials } = settings;
    if (credentials !== undefined) {
      this.#tokens = new TokenSource(credentials, (request) => this.#authenticate(request));
    }
  }

  async unary<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: CallOptions = {},
  ): Promise<Response> {
    const { path } = method;
    const message = method.request.encode(request);
    const { sendBytesMax } = this.#settings;
    if (message.length > sendBytesMax) {
      throw new ClientError({
        code: Status.resourceExhausted,
        message: `trying to send message larger than max (${message.length} vs. ${sendBytesMax})`,
      });
    }
    const response = await this.call(path, options, (connection, metadata, limit) =>
      connection.send({ path, message, metadata }, limit),
    );
    return decodeResponse(method, response);
  }

  async authenticate(options: CallOptions = {}): Promise<void> {
    const limit = this.#open(options);
    try {
      await this.#tokens?.token(limit);
    } finally {
      this.#release(limit);
    }
  }

  /**
   * Runs `attempt` until it succeeds, its error is not retryable, or a limit is reached.
   * @throws {ClientError}
   */
  async call<T>(path: string, options: CallOptions, attempt: Attempt<C, T>): Promise<T> {
    const limit = this.#open(options);
    try {
      return await this.#callWithRetries(path, limit, { options, attempt, tokens: this.#tokens });
    } finally {
      this.#release(limit);
    }
  }

  /** Discards the current token, so that the next call logs in again. */
  async renewToken(): Promise<void> {
    await this.#tokens?.renew();
  }

  /** Makes the next call try other servers first. Call this after a request on the connection has failed. */
  avoid(connection: C): void {
    this.#dialer.avoid(connection);
  }

  /** Like `avoid`, for a server that is known to be unhealthy. */
  leave(endpoint: string): void {
    this.#dialer.leave(endpoint);
  }

  close(): void {
    this.#isClosed = true;
    const error = closedError();
    for (const limit of this.#limits) limit.end(error);
    this.#dialer.close();
  }

  async #callWithRetries<T>(
    path: string,
    limit: CallLimit,
    how: { options: CallOptions; attempt: Attempt<C, T>; tokens: TokenSource | undefined },
  ): Promise<T> {
    const { attemptsMax, deps } = this.#settings;
    const endpoints = this.endpoints.length;
    let isTokenRenewed = false;
    for (let attempt = 0; ; attempt += 1) {
      await limit.pause(attemptPauseMs(attempt, endpoints, deps.fraction()));
      const connection = await this.#reach(limit, { path, attempt });
      const token = await how.tokens?.token(limit);
      try {
        return await how.attempt(connection, buildMetadata(how.options, token), limit);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        this.#report(error, { path, attempt, endpoint: connection.endpoint });
        if (limit.error !== undefined) throw limit.error;
        if (attempt + 1 >= attemptsMax) throw error;
        if (needsNewToken(error, how.tokens !== undefined) && !isTokenRenewed) {
          isTokenRenewed = true;
          await how.tokens?.drop(token);
          continue;
        }
        if (!shouldRetry(error, { path, endpoints })) throw error;
        this.#dialer.avoid(connection);
      }
    }
  }

  async #reach(limit: CallLimit, call: { path: string; attempt: number }): Promise<C> {
    try {
      return await this.#dialer.reach(limit);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      const { cause } = error;
      // No server was reached in time: the dialer's last error is more informative than a timeout.
      const reported =
        limit.error !== undefined && cause instanceof ClientError
          ? new ClientError({ code: error.code, message: dialFailure(cause), cause })
          : error;
      this.#report(reported, { ...call, endpoint: undefined });
      throw error;
    }
  }

  /** Logs in. Several calls may wait for the token, so the login has its own timeout instead of the first caller's. */
  async #authenticate(request: etcdserverpb.AuthenticateRequest): Promise<etcdserverpb.AuthenticateResponse> {
    const { path } = Authenticate;
    const message = Authenticate.request.encode(request);
    const limit = this.#open({ timeoutMs: this.#settings.dialTimeoutMs });
    const attempt: Attempt<C, Buffer> = (connection, metadata) => connection.send({ path, message, metadata }, limit);
    try {
      const how = { options: {}, attempt, tokens: undefined };
      return decodeResponse(Authenticate, await this.#callWithRetries(path, limit, how));
    } finally {
      this.#release(limit);
    }
  }

  #report(error: ClientError, { path, attempt, endpoint = this.endpoints[0] }: Attempted): void {
    assert(endpoint !== undefined, "a client has an endpoint");
    this.#settings.onFailedAttempt({ method: path, attempt, endpoint, error });
  }

  #open(options: CallOptions): CallLimit {
    const limit = new CallLimit(this.#settings.deps, options);
    if (this.#isClosed) limit.end(closedError());
    else this.#limits.add(limit);
    return limit;
  }

  #release(limit: CallLimit): void {
    limit.release();
    this.#limits.delete(limit);
  }
}

function decodeResponse<Response>({ response }: { readonly response: Codec<Response> }, bytes: Buffer): Response {
  try {
    return response.decode(bytes);
  } catch (cause) {
    if (!(cause instanceof ProtobufError)) throw cause;
    const message = `grpc: failed to unmarshal the received message: ${cause.message}`;
    throw new ClientError({ code: Status.internal, message, cause });
  }
}

/** Formats a dial error as grpc-go does. */
function dialFailure({ message }: ClientError): string {
  return `latest balancer error: last connection error: connection error: desc = "${message}"`;
}

function buildMetadata(options: CallOptions, token: string | undefined): Metadata {
  const leader = options.requiresLeader === true ? requiresLeader : [];
  const user: Metadata = token === undefined || token === "" ? [] : [["token", token]];
  return [...clientVersion, ...leader, ...user, ...(options.metadata ?? [])];
}
