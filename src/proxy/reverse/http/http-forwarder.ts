import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as openRequest,
  type RequestOptions,
} from "node:http";
import type { Readable } from "node:stream";
import { parseUrlAddress } from "../../../platform/address/index.ts";
import type { Clock, Reservation } from "../../../platform/base/index.ts";
import { callLimits, httpLimits } from "../limits.ts";
import type { ClientSession, MemberPool } from "../members/member-pool.ts";
import type { Upstream } from "../upstream/upstream.ts";

/** A request on its way to a member, received over any HTTP version. */
interface ForwardedRequest {
  readonly method: string;
  /** Path and query as the client wrote them. */
  readonly target: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Readable;
  /** The length of the body, or undefined if it is unknown. */
  readonly bodyBytes: number | undefined;
  /** The request may be retried even after a member has received it. */
  readonly isRead: boolean;
  readonly session: ClientSession;
  readonly memory: Reservation;
  /** `listener` runs once if the client disconnects before the response is complete. */
  onGone(listener: () => void): void;
}

/** How a member is reached over HTTP/1.1. */
export interface MemberTransport {
  readonly agent: Agent;
  /** Overrides the Host header. If it is undefined, the client's header is kept. */
  readonly host: string | undefined;
}

interface HttpForwarderOptions {
  readonly pool: MemberPool;
  readonly clock: Clock;
  transportFor(url: URL): MemberTransport;
  /** How long a member may take for a response, or for the next part of it; 0: no timeout. */
  readonly readTimeoutMs: number;
}

/** No member is available for the request. */
export class NoMemberError extends Error {
  override readonly name = "NoMemberError";
}

/** Sends plain HTTP requests to members over HTTP/1.1. */
export class HttpForwarder {
  readonly #options: HttpForwarderOptions;

  constructor(options: HttpForwarderOptions) {
    this.#options = options;
  }

  /**
   * Forwards a request, and resolves as soon as the response headers arrive.
   * @throws {NoMemberError} if no member can be reached
   * @throws {Error} if the member that had the request was lost
   * @throws {EtcdError} see `Reservation.grow`
   */
  async forward(request: ForwardedRequest): Promise<IncomingMessage> {
    const isKept = request.bodyBytes !== undefined && request.bodyBytes <= httpLimits.keptBytesMax;
    // The body counts twice: a kept body exists as chunks and as one buffer, and a streamed body fills two streams.
    const bodyBytes = 2 * (isKept ? request.bodyBytes : httpLimits.keptBytesMax);
    await request.memory.grow(bodyBytes);
    request.memory.awaitClient(true);
    const kept = isKept ? await readWhole(request.body) : undefined;
    if (isKept) request.memory.awaitClient(false);
    for (let attempt = 1; ; attempt++) {
      const upstream = await this.#reach(request.session);
      const framing = chooseFraming(kept?.length ?? request.bodyBytes);
      const headers = { ...request.headers, ...framing };
      const outgoing = this.open(upstream, { ...request, headers });
      try {
        return await this.#exchange(outgoing, request, kept);
      } catch (error) {
        const isUntouched = kept !== undefined && isDialFailure(error);
        const mayRepeat = isUntouched || (kept !== undefined && request.isRead);
        if (!mayRepeat || attempt >= callLimits.attemptsMax) throw error;
        if (isDialFailure(error)) upstream.failed(String(error));
      }
    }
  }

  /** Opens a request to this member. The caller sends the body. */
  open(
    upstream: Upstream,
    { method, target, headers }: Pick<ForwardedRequest, "method" | "target" | "headers">,
  ): ClientRequest {
    const { readTimeoutMs } = this.#options;
    const url = new URL(upstream.url);
    const isSecure = url.protocol === "https:" || url.protocol === "unixs:";
    const place: RequestOptions = url.protocol.startsWith("unix")
      ? { socketPath: `${url.host}${url.pathname}` }
      : parseUrlAddress(url);
    const { agent, host } = this.#options.transportFor(url);
    const outgoing = openRequest({
      ...place,
      method,
      path: target,
      agent,
      setHost: false,
      headers: {
        ...headers,
        ...(host !== undefined && { host }),
        ...(upstream.lendsIdentity && lacksV2Login(target, headers) && { authorization: noLogin }),
      },
      protocol: isSecure ? "https:" : "http:",
    });
    // A hung member does not close its connections, so the request is aborted when the member is marked as failed.
    const lose = (reason: string): void => void outgoing.destroy(new Error(reason));
    upstream.onFailure.add(lose);
    outgoing.once("close", () => upstream.onFailure.delete(lose));
    if (readTimeoutMs > 0) {
      outgoing.setTimeout(readTimeoutMs, () => {
        outgoing.destroy(new Error(`no response within ${readTimeoutMs} ms`));
      });
    }
    return outgoing;
  }

  /** @throws {NoMemberError} */
  async #reach(session: ClientSession): Promise<Upstream> {
    const { pool, clock } = this.#options;
    const endMs = clock.monotonicMs() + callLimits.memberWaitMs;
    for (;;) {
      const upstream = pool.upstreamFor(session);
      if (upstream !== undefined) return upstream;
      const leftMs = endMs - clock.monotonicMs();
      if (leftMs <= 0) throw new NoMemberError("no member can be reached");
      await new Promise<void>((resolve) => {
        const timer = clock.after(leftMs, () => {
          stopWaiting();
          resolve();
        });
        const stopWaiting = pool.wait(() => {
          timer.cancel();
          resolve();
        });
      });
    }
  }

  #exchange(
    outgoing: ClientRequest,
    { body, memory, onGone }: ForwardedRequest,
    kept: Buffer | undefined,
  ): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      outgoing.once("response", resolve);
      outgoing.on("error", reject);
      onGone(() => outgoing.destroy());
      if (kept !== undefined) outgoing.end(kept);
      else {
        body.on("data", () => memory.awaitClient(true)).pipe(outgoing);
        body.on("pause", () => memory.awaitClient(false)).on("end", () => memory.awaitClient(false));
      }
    });
  }
}

/** An Authorization value that names no user. The v2 API ignores the proxy's certificate if this header is present. */
const noLogin = "Anonymous";

/**
 * Whether a request needs `noLogin`. The v3 JSON gateway is excluded, because it would read the header as a token, and
 * it never authenticates by certificate.
 */
function lacksV2Login(target: string, { authorization = "" }: OutgoingHttpHeaders): boolean {
  const first = Array.isArray(authorization) ? authorization[0] : authorization;
  return first === "" && !/^\/v3(beta)?\/[\w/]*(\?|$)/.test(target);
}

/**
 * Node would send the body of a DELETE or GET without its length, and the member would read it as another request. So
 * the length is always given here, whatever the client wrote.
 */
function chooseFraming(bodyBytes: number | undefined): OutgoingHttpHeaders {
  if (bodyBytes === undefined) return { "transfer-encoding": "chunked" };
  return { "content-length": bodyBytes };
}

async function readWhole(body: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of body) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

const dialFailures = new Set(["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH", "ENOENT", "ENOTFOUND"]);

/** Whether the connection attempt failed, which means that nothing was sent. */
function isDialFailure(error: unknown): boolean {
  return error instanceof Error && "code" in error && dialFailures.has(String(error.code));
}
