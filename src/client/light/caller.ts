// Runs calls by the rules of `client/policy`, whatever their transport, and attaches the token.
import { apiVersion, assert } from "../../platform/base/index.ts";
import { type Codec, etcdserverpb, type MethodDescriptor, ProtobufError, services } from "../../wire/protobuf/index.ts";
import {
  attemptPauseMs,
  backoffMs,
  CallLimit,
  ClientError,
  chooseStallAction,
  closedError,
  isOutage,
  isRepeatable,
  MemberSelector,
  Status,
  shouldRetry,
} from "../policy/index.ts";
import type { CallOptions, ClientSettings, Metadata, UnaryCaller } from "./client-options.ts";
import type { Connection } from "./connection.ts";
import type { Endpoint } from "./endpoint.ts";
import { clientLimits } from "./limits.ts";
import { TokenSource } from "./token-source.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { MemberList } = services["etcdserverpb.Cluster"];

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

interface Call<C, T> {
  readonly path: string;
  readonly options: CallOptions;
  readonly attempt: Attempt<C, T>;
  readonly request?: Buffer;
  readonly isLogin?: boolean;
}

export class Caller<C extends Connection> implements UnaryCaller {
  readonly endpoints: readonly string[];
  readonly members: MemberSelector<C>;
  readonly tokens: TokenSource;
  readonly #settings: ClientSettings;
  /** Ends when the client is closed. */
  readonly #life: CallLimit;

  constructor(
    settings: ClientSettings,
    dial: (to: Endpoint, settings: ClientSettings, limit: CallLimit) => Promise<C>,
  ) {
    const { deps, whenUnreachable } = settings;
    this.#settings = settings;
    this.#life = new CallLimit(deps, {});
    this.endpoints = settings.endpoints.map(({ text }) => text);
    this.members = new MemberSelector({
      deps,
      whenUnreachable,
      endpoints: this.endpoints,
      dial: (at, limit) => dial(settings.endpoints[at]!, settings, limit),
      probe: settings.probesMembers ? (connection, limit) => this.#probe(connection, limit) : undefined,
    });
    this.tokens = new TokenSource(settings.credentials, (request, timeoutMs) => this.#authenticate(request, timeoutMs));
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
    const attempt: Attempt<C, Buffer> = (connection, metadata, limit) =>
      connection.send({ path, message, metadata }, limit);
    return decodeResponse(method, await this.#run({ path, options, attempt, request: message }));
  }

  /** As in upstream's client, this login has the dial timeout. */
  async authenticate(options: CallOptions = {}): Promise<void> {
    const limit = new CallLimit(this.#settings.deps, options);
    await limit.race(this.tokens.logIn(this.#settings.dialTimeoutMs)).finally(() => limit.release());
  }

  /**
   * Runs `attempt` until it succeeds, its error is not retryable, or a limit is reached.
   * @throws {ClientError}
   */
  call<T>(path: string, options: CallOptions, attempt: Attempt<C, T>): Promise<T> {
    return this.#run({ path, options, attempt });
  }

  close(): void {
    this.#life.end(closedError());
    this.members.close();
  }

  async #run<T>(call: Call<C, T>): Promise<T> {
    const limit = new CallLimit(this.#settings.deps, call.options);
    const detach = this.#life.onEnd((error) => limit.end(error));
    const outlastsOutages = call.options.outlastsOutages === true && isRepeatable(call.path);
    try {
      for (let failures = 1; ; failures++) {
        try {
          return await this.#runAttempts(call, limit);
        } catch (error) {
          if (!outlastsOutages || limit.error !== undefined || !(error instanceof ClientError && isOutage(error)))
            throw error;
          await limit.pause(backoffMs(failures, limit.deps.fraction()));
        }
      }
    } finally {
      detach();
      limit.release();
    }
  }

  async #runAttempts<T>(call: Call<C, T>, limit: CallLimit): Promise<T> {
    const { path, options, request, isLogin = false } = call;
    const requestBytes = request?.length ?? 0;
    const endpoints = this.endpoints.length;
    let isTokenRenewed = isLogin;
    let onStall = chooseStallAction(path, options);
    for (let attempt = 0; ; attempt += 1) {
      await limit.pause(attemptPauseMs(attempt, endpoints, limit.deps.fraction()));
      let connection = await this.#reach(limit, { path, attempt });
      let token = isLogin ? "" : this.tokens.current;
      if (token === undefined) {
        token = await this.tokens.logInWithin(limit);
        // The login may have failed over.
        connection = await this.#reach(limit, { path, attempt });
      }
      const part = limit.within();
      const cancel = (reason: ClientError): void => part.end(reason);
      const release = this.members.use(connection, { kind: "call", requestBytes, onStall, cancel });
      try {
        return await call.attempt(connection, buildMetadata(options, token), part);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        this.#report(error, { path, attempt, endpoint: connection.endpoint });
        this.members.failed(connection, error);
        this.tokens.rejected(token, error);
        if (limit.error !== undefined) throw limit.error;
        if (attempt + 1 >= this.#settings.attemptsMax) throw error;
        // A call moves only once, because it may itself be what stalls the members.
        if (part.error !== undefined) onStall = "wait";
        if (this.tokens.isCuredByLogin(error) && !isTokenRenewed) isTokenRenewed = true;
        else if (!shouldRetry(error, { path, endpoints, request })) throw error;
      } finally {
        release();
        part.release();
      }
    }
  }

  async #reach(limit: CallLimit, call: { path: string; attempt: number }): Promise<C> {
    try {
      return await this.members.reach(limit);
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

  /**
   * A login gets at least the dial timeout, so that calls with a very short timeout still obtain a token in the end.
   */
  async #authenticate(
    request: etcdserverpb.AuthenticateRequest,
    timeoutMs: number,
  ): Promise<etcdserverpb.AuthenticateResponse> {
    const { path } = Authenticate;
    const message = Authenticate.request.encode(request);
    const options = { timeoutMs: Math.max(timeoutMs, this.#settings.dialTimeoutMs) };
    const attempt: Attempt<C, Buffer> = (connection, metadata, limit) =>
      connection.send({ path, message, metadata }, limit);
    return decodeResponse(Authenticate, await this.#run({ path, options, attempt, isLogin: true }));
  }

  /**
   * A linearizable member list needs a quorum, but no permission on any key. Upstream 3.4 ignores that flag, and shows
   * only that it has a leader. A probe never waits for a login, which may depend on the probe's result.
   */
  async #probe(connection: C, limit: CallLimit): Promise<void> {
    const token = this.tokens.current ?? "";
    const message = MemberList.request.encode(etcdserverpb.MemberListRequest.create({ linearizable: true }));
    const metadata = buildMetadata({ requiresLeader: true }, token);
    try {
      await connection.send({ path: MemberList.path, message, metadata }, limit);
    } catch (error) {
      if (error instanceof ClientError && token === this.tokens.current) {
        this.tokens.rejected(token, error);
        this.tokens.logIn(clientLimits.loginMsMax).catch(() => {});
      }
      throw error;
    }
  }

  #report(error: ClientError, { path, attempt, endpoint = this.endpoints[0] }: Attempted): void {
    assert(endpoint !== undefined, "a client has an endpoint");
    this.#settings.onFailedAttempt({ method: path, attempt, endpoint, error });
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

function buildMetadata(options: CallOptions, token: string): Metadata {
  const leader = options.requiresLeader === true ? requiresLeader : [];
  const user: Metadata = token === "" ? [] : [["token", token]];
  return [...clientVersion, ...leader, ...user, ...(options.metadata ?? [])];
}
