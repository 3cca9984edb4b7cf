// Client for the server that served the page: JSON calls and websocket watches. Tracks whether the server is reachable.
// If a call needs a login, prompts for one and retries.
import { type ConsoleError, consoleHeader, sessionParameter } from "../../contract.ts";

/** The gRPC status codes that the page distinguishes. */
export const code = {
  cancelled: 1,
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

interface GatewayOptions {
  /** The page's URL; paths are relative to it. */
  readonly page: string;
  readonly fetch: typeof fetch;
  /** Resolves to a token, or to undefined if the user cancels the login. */
  readonly promptForLogin: () => Promise<string | undefined>;
  readonly token?: string | undefined;
  /** Returns the session of `etcdctl console`, if there is one. */
  readonly findSession?: () => string | undefined;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
}

const retryPauseMs = 1000;

function isLoginMissing(error: RejectedError): boolean {
  if (error.isVisitorUnknown) return false;
  return error.code === code.unauthenticated || /user name is empty|revision of auth store is old/.test(error.message);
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
  readonly #listeners = new Set<() => void>();
  #token: string | undefined;
  #login: Promise<string | undefined> | undefined;
  #disconnectReason: string | undefined;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.#token = options.token;
  }

  get token(): string | undefined {
    return this.#token;
  }

  /** Why the server is unreachable; undefined while it is reachable. */
  get disconnectReason(): string | undefined {
    return this.#disconnectReason;
  }

  /** Calls back whenever the token or the connection changes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  setToken(token: string | undefined): void {
    this.#token = token;
    this.#notify();
  }

  /** Calls the etcd API. @param path below /v3/, such as "kv/range" */
  call<Result>(path: string, request: object, options: CallOptions = {}): Promise<Result> {
    return this.#send(`../v3/${path}`, request, options);
  }

  /** Returns the user's auth token. @throws {RejectedError} if the name or the password is wrong */
  async authenticate(name: string, password: string): Promise<string> {
    // A stale token would make the login fail.
    this.#token = undefined;
    const request = { name, password };
    const response = await this.#sendOnce<{ token: string }>("../v3/auth/authenticate", request, {});
    return response.token;
  }

  /** A request to the page's host. @param path below api/ */
  callHost<Result>(path: string, request?: object, options: CallOptions = {}): Promise<Result> {
    return this.#send(`api/${path}`, request, options);
  }

  socket(path: string): WebSocket {
    const url = new URL(`../v3/${path}`, this.#options.page);
    url.protocol = url.protocol.replace("http", "ws");
    const session = this.#options.findSession?.();
    if (session !== undefined) url.searchParams.set(sessionParameter, session);
    return new WebSocket(url, this.#token === undefined ? [] : ["Bearer", this.#token]);
  }

  async #send<Result>(path: string, request: object | undefined, options: CallOptions) {
    const token = this.#token;
    try {
      return await this.#sendOnce<Result>(path, request, options);
    } catch (error) {
      if (!(error instanceof RejectedError) || !isLoginMissing(error)) throw error;
      // Another call may have logged in since.
      if (this.#token === token && !(await this.#logIn())) throw error;
      return await this.#sendOnce<Result>(path, request, options);
    }
  }

  async #logIn(): Promise<boolean> {
    this.#login ??= this.#options.promptForLogin().finally(() => {
      this.#login = undefined;
    });
    const token = await this.#login;
    if (token !== undefined && token !== this.#token) this.setToken(token);
    return token !== undefined;
  }

  async #sendOnce<Result>(path: string, request: object | undefined, { signal }: CallOptions): Promise<Result> {
    const headers: Record<string, string> = { [consoleHeader]: this.#options.findSession?.() ?? "page" };
    if (this.#token !== undefined) headers.Authorization = this.#token;
    if (request !== undefined) headers["Content-Type"] = "application/json";
    try {
      const response = await this.#options.fetch(new URL(path, this.#options.page), {
        method: request === undefined ? "GET" : "POST",
        headers,
        ...(request === undefined ? {} : { body: JSON.stringify(request) }),
        ...(signal === undefined ? {} : { signal }),
      });
      if (!response.ok) throw await parseRejection(response);
      const result = (await response.json()) as Result;
      this.#noteResponse();
      return result;
    } catch (error) {
      throw signal?.aborted ? error : this.#noteFailure(error);
    }
  }

  /** Returns what the caller should throw. */
  #noteFailure(error: unknown): unknown {
    if (error instanceof RejectedError && error.code !== code.unavailable) {
      this.#noteResponse();
      return error;
    }
    const isNew = this.#disconnectReason === undefined;
    this.#disconnectReason = error instanceof RejectedError ? error.message : "";
    if (isNew) {
      this.#notify();
      setTimeout(() => this.#tryAgain(), retryPauseMs);
    }
    return error instanceof RejectedError ? error : new UnreachableError(String(error));
  }

  #noteResponse(): void {
    if (this.#disconnectReason === undefined) return;
    this.#disconnectReason = undefined;
    this.#notify();
  }

  /** Any response except "unavailable", even "permission denied", shows that the cluster is back. */
  #tryAgain(): void {
    if (this.#disconnectReason === undefined) return;
    this.#sendOnce("../v3/kv/range", { key: btoa("\0"), limit: 1, keys_only: true }, {}).catch(() => {
      if (this.#disconnectReason !== undefined) setTimeout(() => this.#tryAgain(), retryPauseMs);
    });
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
