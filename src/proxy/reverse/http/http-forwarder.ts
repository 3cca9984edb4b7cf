import {
  type Agent,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request as openRequest,
  type RequestOptions,
} from "node:http";
import { isIP, type LookupFunction } from "node:net";
import type { Duplex, Readable } from "node:stream";
import { decideRetry } from "../../../client/policy/index.ts";
import { parseUrlAddress } from "../../../platform/address/index.ts";
import type { Reservation } from "../../../platform/base/index.ts";
import { timerDelayMsMax } from "../../../platform/base/index.ts";
import {
  type ClientSession,
  type Member,
  type MemberLink,
  type MemberPool,
  memberLimits,
  type ProxiedMethod,
} from "../../core/index.ts";
import { httpLimits } from "../limits.ts";

/** A request on its way to a member, received over any HTTP version. */
interface ForwardedRequest {
  readonly method: string;
  /** Path and query as the client wrote them. */
  readonly target: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Readable;
  /** The length of the body, or undefined if it is unknown. */
  readonly bodyBytes: number | undefined;
  readonly kind: ProxiedMethod;
  readonly session: ClientSession;
  readonly memory: Reservation;
  /** `listener` runs once if the client disconnects before the response is complete. */
  onGone(listener: () => void): void;
}

export interface MemberResponse {
  readonly response: IncomingMessage;
  /** The connection, if the member has accepted a websocket. */
  readonly tunnel?: Duplex;
}

/** What the proxy records about a request, over all its attempts. */
interface Progress {
  /** A connection to a member has carried it. No error code can tell that, so it is set when there is a connection. */
  isSent: boolean;
  hasMoved: boolean;
  isClientGone: boolean;
  /** Ends the current attempt. */
  abort(reason: string): void;
}

/** How a member is reached over HTTP/1.1. */
export interface MemberTransport {
  readonly agent: Agent;
  /** Overrides the Host header. If it is undefined, the client's header is kept. */
  readonly host: string | undefined;
  readonly lookup?: LookupFunction | undefined;
}

interface HttpForwarderOptions {
  readonly pool: MemberPool;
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
  readonly #lastLinks = new WeakMap<Member, MemberLink>();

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
    const headers = { ...request.headers, ...chooseFraming(kept?.length ?? request.bodyBytes) };
    return (await this.#send({ ...request, headers }, kept)).response;
  }

  /**
   * Opens a websocket. No body is forwarded: a member that expected one would take it from the next client's request
   * on the same connection.
   */
  upgrade(request: ForwardedRequest): Promise<MemberResponse> {
    return this.#send(request, Buffer.alloc(0));
  }

  async #send(request: ForwardedRequest, kept: Buffer | undefined): Promise<MemberResponse> {
    const { pool } = this.#options;
    const session = request.kind.needsLeader ? pool.leaderSession() : request.session;
    const progress: Progress = { isSent: false, hasMoved: false, isClientGone: false, abort() {} };
    request.onGone(() => {
      progress.isClientGone = true;
      progress.abort("the client has left");
    });
    for (let attempt = 1; ; attempt++) {
      const link = await new Promise<MemberLink | undefined>((resolve) =>
        pool.acquire({ session, lane: "common" }, resolve),
      );
      if (link === undefined || progress.isClientGone) throw new NoMemberError("no member can be reached");
      const mayRepeat = (): boolean =>
        kept !== undefined &&
        attempt < memberLimits.attemptsMax &&
        decideRetry(request.kind, { failure: progress.isSent ? "unavailable" : "unprocessed", isRelayed: true });
      const isTimed = request.kind.kind === "renewals" && kept !== undefined && kept.length > 0 && attempt === 1;
      const timer = isTimed
        ? pool.clock.after(httpLimits.renewalRetryMs, () => progress.abort("no response"))
        : undefined;
      try {
        const result = await this.#exchange(link, request, { kept, progress });
        const isUnavailable = result.response.statusCode === 503 && request.target.startsWith("/v3");
        if (!isUnavailable || !pool.leave(session, link.member) || !mayRepeat()) return result;
        result.response.destroy();
      } catch (error) {
        if (progress.isClientGone) throw error;
        if (!progress.isSent) pool.leave(session, link.member);
        if (!mayRepeat()) throw error;
      } finally {
        timer?.cancel();
      }
    }
  }

  /** Makes one attempt. It has a connection of its own, but fails over together with the calls on `link`. */
  #exchange(
    link: MemberLink,
    request: ForwardedRequest,
    { kept, progress }: { kept: Buffer | undefined; progress: Progress },
  ): Promise<MemberResponse> {
    const { body, memory, kind } = request;
    const outgoing = this.#open(link, request);
    let tunnel: Duplex | undefined;
    const abort = (reason: string): void => void (tunnel ?? outgoing).destroy(new Error(reason));
    const cancel = ({ message }: Error): void => {
      progress.hasMoved = true;
      abort(message);
    };
    // A read moves only once, because it may itself be what stalls the members.
    const onStall = progress.hasMoved && kind.kind === "read" ? "wait" : kind.use.onStall;
    let release = link.useBeside({ ...kind.use, onStall, requestBytes: 0, cancel });
    const end = (): void => release();
    const keepAsStream = (): void => {
      const isMovable = kind.kind === "watch" || kind.kind === "renewals";
      if (kind.use.onStall === "wait") return;
      release();
      release = link.useBeside({
        ...kind.use,
        kind: "stream",
        onStall: isMovable ? "move" : "fail",
        requestBytes: 0,
        cancel,
      });
    };
    progress.abort = abort;
    outgoing.once("close", () => (tunnel === undefined ? end() : tunnel.once("close", end)));
    outgoing.once("socket", (socket) => {
      const markSent = (): void => {
        progress.isSent = true;
        socket.setKeepAlive(true, httpLimits.keepAliveMs);
      };
      if (socket.connecting) socket.prependOnceListener("connect", markSent);
      else markSent();
    });
    return new Promise((resolve, reject) => {
      outgoing.on("error", reject);
      outgoing.once("upgrade", (response, socket, rest) => {
        tunnel = socket;
        socket.unshift(rest);
        keepAsStream();
        resolve({ response, tunnel });
      });
      outgoing.once("response", (response) => {
        // The head of a renewal's response may come before its result, which can then still be requested elsewhere.
        if (kind.kind === "renewals" && kept !== undefined && kept.length > 0) {
          response.on("error", reject).once("readable", () => resolve({ response }));
        } else {
          keepAsStream();
          resolve({ response });
        }
      });
      if (kept !== undefined) outgoing.end(kept);
      else {
        body.on("data", () => memory.awaitClient(true)).pipe(outgoing);
        body.on("pause", () => memory.awaitClient(false)).on("end", () => memory.awaitClient(false));
      }
    });
  }

  #open(link: MemberLink, { method, target, headers }: ForwardedRequest): ClientRequest {
    const { member } = link;
    const { readTimeoutMs } = this.#options;
    const url = new URL(link.endpoint);
    const isSecure = url.protocol === "https:" || url.protocol === "unixs:";
    const place: RequestOptions = url.protocol.startsWith("unix")
      ? { socketPath: `${url.host}${url.pathname}` }
      : parseUrlAddress(url);
    const { agent, host, lookup } = this.#options.transportFor(url);
    // What has silenced or closed a member's HTTP/2 connection has probably done the same to the idle ones here.
    if (this.#lastLinks.getOrInsert(member, link) !== link) {
      this.#lastLinks.set(member, link);
      for (const socket of Object.values(agent.freeSockets).flat()) socket?.destroy();
    }
    const outgoing = openRequest({
      ...place,
      method,
      path: target,
      agent,
      ...(lookup !== undefined && { lookup }),
      setHost: false,
      // Otherwise Node would verify the member's certificate for the name in the client's Host header.
      ...(isSecure && { servername: place.host && isIP(place.host) === 0 ? place.host : "" }),
      headers: {
        ...headers,
        ...(host !== undefined && { host }),
        ...(member.lendsIdentity && lacksV2Login(target, headers) && { authorization: noLogin }),
      },
      protocol: isSecure ? "https:" : "http:",
    });
    // Node would shorten a longer timeout, with a warning for each request.
    if (readTimeoutMs > 0 && readTimeoutMs <= timerDelayMsMax) {
      outgoing.setTimeout(readTimeoutMs, () => {
        outgoing.destroy(new Error(`no response within ${readTimeoutMs} ms`));
      });
    }
    return outgoing;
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
