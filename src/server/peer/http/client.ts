import {
  type Agent,
  type AgentOptions,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  type RequestOptions,
  request,
} from "node:http";
import { createRememberingLookup } from "../../../platform/address/index.ts";
import { type Clock, errorMessage } from "../../../platform/base/index.ts";
import { type Environment, PlainAgents } from "../../../platform/dial/index.ts";
import {
  connectionsPerAddressMax,
  pooledIdleMaxMs,
  queryResponseBytesMax,
  queryTimeoutMs,
  renewalConnectionsMax,
} from "../limits.ts";

type PeerPool = "queries" | "renewals" | "renewalBatches" | "none";

/**
 * Opens an HTTP request to a member. `pool` selects the connection pool. Lease renewals have their own pools, so that
 * slow queries cannot delay them.
 * @throws {Error} If it does not support the URL's scheme.
 */
export type PeerDialer = (
  url: URL,
  options: { readonly method: "GET" | "POST"; readonly headers: OutgoingHttpHeaders; readonly pool: PeerPool },
) => ClientRequest;

export interface PeerRoutes {
  /** The environment variables that configure an HTTP proxy. Upstream also honors them for peer traffic. */
  readonly env: Environment;
  readonly tls: { createAgent(options: AgentOptions, env: Environment): Agent };
}

/**
 * Dials HTTP over TCP or, for `unix://name`, over the unix socket of that name; `https` and `unixs` if there are
 * `routes`. It has its own connection pools; `close` ends idle connections.
 */
export function peerDialer(routes?: PeerRoutes): { readonly dial: PeerDialer; close(): void } {
  const { env = {}, tls } = routes ?? {};
  // A cluster must outlast its name server. Raft messages carry the cluster ID, in case an address was reassigned.
  const lookup = createRememberingLookup();
  const open = (options: AgentOptions) => ({
    plain: new PlainAgents({ ...options, lookup }, env),
    secure: tls?.createAgent({ ...options, lookup }, env),
  });
  const pooling = { keepAlive: true, timeout: pooledIdleMaxMs };
  const pools = {
    queries: open({ ...pooling, maxSockets: connectionsPerAddressMax }),
    renewals: open({ ...pooling, maxSockets: renewalConnectionsMax }),
    renewalBatches: open(pooling),
    none: open({}),
  };
  const dial: PeerDialer = (url, { pool, ...options }) => {
    const isSecure = url.protocol === "https:" || url.protocol === "unixs:";
    const { plain, secure } = pools[pool];
    const agent = isSecure && secure !== undefined ? secure : plain.select(url);
    const all: RequestOptions = { ...options, agent };
    const socketPath = findSocketPath(url);
    if (socketPath === undefined) return request(url, all);
    const place = { socketPath, path: url.pathname, host: encodeSocketHost(socketPath) };
    return request({ ...all, ...place, protocol: isSecure ? "https:" : "http:" });
  };
  const close = (): void => {
    for (const agent of Object.values(pools).flatMap(({ plain, secure }) => [plain, secure])) agent?.destroy();
  };
  return { dial, close };
}

/** Returns the host name for a unix socket. For `unixs://m1:2380` it is m1, which the certificate must match. */
function encodeSocketHost(socketPath: string): string {
  return /^([^/:]+):\d+$/.exec(socketPath)?.[1] ?? "unix";
}

interface ExchangeOptions {
  readonly method: "GET" | "POST";
  readonly headers: OutgoingHttpHeaders;
  readonly body?: Buffer;
  readonly timeoutMs: number;
  /** A longer response is an error. */
  readonly responseBytesMax: number;
  /** @default "queries" */
  readonly pool?: PeerPool;
  readonly signal?: AbortSignal | undefined;
}

export interface PeerResponse {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: Buffer;
}

/** Sends one request, with limits for the size and time of the response. Rejects with an Error that names the URL. */
export function exchange(
  { dial, clock }: { readonly dial: PeerDialer; readonly clock: Clock },
  url: URL,
  options: ExchangeOptions,
): Promise<PeerResponse> {
  return new Promise((resolve, reject) => {
    const { method, body, timeoutMs, responseBytesMax, signal, pool = "queries" } = options;
    signal?.throwIfAborted();
    const headers = { ...options.headers, "Content-Length": body?.length ?? 0 };
    const outgoing = dial(url, { method, headers, pool });
    const timer = clock.after(timeoutMs, () => fail(new Error(`no response within ${timeoutMs} ms`)));
    const abort = (): void => fail(new Error("the request was cancelled"));
    signal?.addEventListener("abort", abort);
    const release = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", abort);
    };
    // A request that waits for a pooled connection would report its destruction only once it gets one.
    const fail = (error: Error): void => {
      release();
      reject(new Error(`${method} ${url.href}: ${error.message}`, { cause: error }));
      outgoing.destroy();
    };
    outgoing.on("error", fail);
    outgoing.on("response", (incoming) => {
      const chunks: Buffer[] = [];
      let size = 0;
      incoming.on("error", fail);
      incoming.on("data", (chunk: Buffer) => {
        size += chunk.length;
        if (size <= responseBytesMax) chunks.push(chunk);
        else fail(new Error(`the response exceeds ${responseBytesMax} bytes`));
      });
      incoming.on("end", () => {
        release();
        const status = incoming.statusCode ?? 0;
        resolve({ status, headers: incoming.headers, body: Buffer.concat(chunks) });
      });
    });
    outgoing.end(body);
  });
}

/**
 * The URL of a path at a member's peer URL. For `unix://name`, everything after the slashes is the name of the socket,
 * which becomes the URL's host, percent-encoded.
 * @throws {TypeError} If `base` is not a URL.
 */
export function peerUrl(base: string, path: string): URL {
  const unix = /^(unixs?):\/\/(.+)$/.exec(base);
  if (unix === null) return new URL(path, base);
  return new URL(`${unix[1]}://${encodeURIComponent(unix[2]!)}${path}`);
}

/** The unix socket of a URL from `peerUrl`; undefined for TCP. */
function findSocketPath(url: URL): string | undefined {
  return url.protocol.startsWith("unix") ? decodeURIComponent(url.host) : undefined;
}

/** The addresses of one member: one is used until it fails, then the next. */
export class UrlPicker {
  #urls: readonly string[];
  #picked = 0;

  constructor(urls: readonly string[]) {
    this.#urls = urls;
  }

  get all(): readonly string[] {
    return this.#urls;
  }

  /** All URLs, starting with the one in use. */
  get pickedFirst(): readonly string[] {
    return [...this.#urls.slice(this.#picked), ...this.#urls.slice(0, this.#picked)];
  }

  /** Returns the URL in use, or undefined if the member has no URL. */
  pick(): string | undefined {
    return this.#urls[this.#picked];
  }

  update(urls: readonly string[]): void {
    this.#urls = urls;
    this.#picked = 0;
  }

  /** Moves on to the next address, unless that has already happened. */
  failed(url: string | undefined): void {
    if (url !== this.#urls[this.#picked]) return;
    this.#picked = this.#urls.length === 0 ? 0 : (this.#picked + 1) % this.#urls.length;
  }
}

export interface QueryOptions extends Omit<ExchangeOptions, "responseBytesMax"> {
  readonly path: string;
  /** The member's name in errors. */
  readonly name: string;
}

export interface QueryDeps {
  readonly clock: Clock;
  readonly dial: PeerDialer;
}

/** Tries one URL after another until one responds, whatever the response. */
export async function queryAny(
  deps: QueryDeps,
  urls: readonly string[],
  options: Partial<QueryOptions> & Pick<QueryOptions, "path" | "name">,
): Promise<PeerResponse> {
  const { path, name, method = "GET", headers = {}, timeoutMs = queryTimeoutMs, body, pool = "queries" } = options;
  let cause: unknown;
  for (const url of urls) {
    try {
      return await exchange(deps, peerUrl(url, path), {
        method,
        headers,
        timeoutMs,
        pool,
        signal: options.signal,
        responseBytesMax: queryResponseBytesMax,
        ...(body === undefined ? {} : { body }),
      });
    } catch (error) {
      cause = error;
    }
  }
  const reason = cause instanceof Error ? cause.message : "it has no peer URL";
  throw new Error(`Cannot query ${name}: ${reason}`, { cause });
}

/** Parses a response with `read`. @throws {Error} that names its sender, whatever `read` throws */
export async function readResponse<T>(
  name: string,
  { body }: PeerResponse,
  read: (body: Buffer) => T | Promise<T>,
): Promise<T> {
  try {
    return await read(body);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new Error(`Cannot parse the response of ${name}: ${reason}`, { cause });
  }
}
