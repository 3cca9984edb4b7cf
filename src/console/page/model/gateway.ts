// Client for the server that served the page: JSON calls and websocket watches. If a call needs a login, it prompts
// for one and retries.
import { type ConsoleError, consoleHeader, sessionParameter } from "../../contract.ts";
import { Login } from "./login.ts";

/** The gRPC status codes that the page distinguishes. */
export const code = {
  cancelled: 1,
  deadlineExceeded: 4,
  notFound: 5,
  denied: 7,
  outOfRange: 11,
  unimplemented: 12,
  unavailable: 14,
  unauthenticated: 16,
} as const;

/** An error response from the server. */
export class RejectedError extends Error {
  readonly code: number;
  /** `etcdctl console` requires its own password again. */
  readonly isVisitorUnknown: boolean;

  constructor({ code, message, login }: ConsoleError) {
    super(message.replace(/^etcdserver: /, ""));
    this.code = code;
    this.isVisitorUnknown = login === "visitor";
  }
}

/** No response arrived, so the outcome of a write is unknown. */
export class UnreachableError extends Error {}

/** The call needs a login, which the user has declined. */
export class LoginRequiredError extends Error {}

/** Whether the host or the cluster could not be reached. */
export function isConnectionFailure(error: unknown): boolean {
  if (error instanceof UnreachableError) return true;
  return error instanceof RejectedError && (error.code === code.unavailable || error.code === code.deadlineExceeded);
}

interface GatewayOptions {
  /** The page's URL; paths are relative to it. */
  readonly page: string;
  readonly fetch: typeof fetch;
  /** Resolves to a token, or to undefined if the user cancels the login. */
  readonly promptForLogin: () => Promise<string | undefined>;
  readonly token?: string | undefined;
  /** Returns the session of `etcdctl console`, if there is one. */
  readonly findSession?: () => string | undefined;
  /** Called after each call that may have changed something, also if it has failed. */
  readonly onWrite?: () => void;
}

/** Applies to all calls that the page makes by itself, and not as an action of the user. */
interface Automatic {
  readonly signal: AbortSignal;
  /** Resolves when the next request may be sent. */
  readonly waitForTurn?: () => Promise<void>;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
}

/** An action may take any time, but a read that hangs would never be repeated. */
const automaticTimeoutMs = 30_000;
const readPaths = /\/(kv\/range|lease\/timetolive)$/;

export function isLoginMissing(error: RejectedError): boolean {
  if (error.isVisitorUnknown) return false;
  return (
    error.code === code.unauthenticated ||
    /user name is empty|invalid auth token|revision of auth store is old/.test(error.message)
  );
}

async function parseRejection(response: Response): Promise<RejectedError> {
  const text = await response.text();
  try {
    const error = JSON.parse(text) as Partial<ConsoleError>;
    if (typeof error.message === "string") {
      return new RejectedError({ code: 2, ...error, message: error.message });
    }
  } catch {
    // Not an API error; for example, the error page of an HTTP proxy.
  }
  const message = `${response.status} ${response.statusText || text.slice(0, 200)}`;
  return new RejectedError({ code: response.status >= 502 ? code.unavailable : 2, message });
}

export class Gateway {
  readonly #options: GatewayOptions;
  #login: Login;
  #automatic: Automatic | undefined;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.#login = new Login(options.token, options.promptForLogin);
  }

  /** A gateway with the same login, for reads that the page makes by itself. */
  automatic(automatic: Automatic): Gateway {
    const gateway = new Gateway(this.#options);
    gateway.#login = this.#login;
    gateway.#automatic = automatic;
    return gateway;
  }

  /** Aborts when the results of an automatic gateway are no longer wanted. */
  get signal(): AbortSignal | undefined {
    return this.#automatic?.signal;
  }

  /** Calls the etcd API. @param path below /v3/, such as "kv/range" */
  call<Result>(path: string, request: object, options: CallOptions = {}): Promise<Result> {
    return this.#send(`../v3/${path}`, request, options);
  }

  /** Returns the user's auth token. @throws {RejectedError} if the name or the password is wrong */
  async authenticate(name: string, password: string): Promise<string> {
    // A stale token would make the login fail.
    this.#login.token = undefined;
    const request = { name, password };
    const response = await this.#sendOnce<{ token: string }>("../v3/auth/authenticate", request, {});
    return response.token;
  }

  /** Opens the login dialog. @returns whether the user has logged in */
  logIn(): Promise<boolean> {
    return this.#login.renew({ isAutomatic: this.#automatic !== undefined });
  }

  /** A request to the page's host. @param path below api/ */
  callHost<Result>(path: string, request?: object, options: CallOptions = {}): Promise<Result> {
    return this.#send(`api/${path}`, request, options);
  }

  async socket(path: string): Promise<WebSocket> {
    await this.#automatic?.waitForTurn?.();
    const url = new URL(`../v3/${path}`, this.#options.page);
    url.protocol = url.protocol.replace("http", "ws");
    const session = this.#options.findSession?.();
    if (session !== undefined) url.searchParams.set(sessionParameter, session);
    const { token } = this.#login;
    return new WebSocket(url, token === undefined ? [] : ["Bearer", token]);
  }

  async #send<Result>(path: string, request: object | undefined, options: CallOptions): Promise<Result> {
    await this.#automatic?.waitForTurn?.();
    const { token } = this.#login;
    try {
      return await this.#sendOnce<Result>(path, request, options);
    } catch (error) {
      if (!(error instanceof RejectedError) || !isLoginMissing(error)) throw error;
      // Another call may have logged in since.
      const isRenewed = this.#login.token !== undefined && this.#login.token !== token;
      if (!isRenewed && !(await this.logIn())) throw new LoginRequiredError(error.message);
      return await this.#sendOnce<Result>(path, request, options);
    } finally {
      if (this.#automatic === undefined && !readPaths.test(path)) this.#options.onWrite?.();
    }
  }

  async #sendOnce<Result>(path: string, request: object | undefined, options: CallOptions): Promise<Result> {
    const headers: Record<string, string> = { [consoleHeader]: this.#options.findSession?.() ?? "page" };
    if (this.#login.token !== undefined) headers.Authorization = this.#login.token;
    if (request !== undefined) headers["Content-Type"] = "application/json";
    const aborts = [options.signal, this.signal].filter((signal) => signal !== undefined);
    const timeouts = this.#automatic === undefined ? [] : [AbortSignal.timeout(automaticTimeoutMs)];
    try {
      const response = await this.#options.fetch(new URL(path, this.#options.page), {
        method: request === undefined ? "GET" : "POST",
        headers,
        ...(request === undefined ? {} : { body: JSON.stringify(request) }),
        signal: AbortSignal.any([...aborts, ...timeouts]),
      });
      if (!response.ok) throw await parseRejection(response);
      return (await response.json()) as Result;
    } catch (error) {
      const isExpected = error instanceof RejectedError || aborts.some(({ aborted }) => aborted);
      throw isExpected ? error : new UnreachableError(String(error));
    }
  }
}
