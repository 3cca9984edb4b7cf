import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock, LogFields, Logger, MonotonicMs, Timer } from "../../../platform/base/index.ts";
import { browserRejection, noForeignPages } from "../../../wire/http/index.ts";
import {
  connectionsMax,
  logIntervalMs,
  logSubjectsMax,
  requestBodiesBytesMax,
  requestBodyTimeoutMs,
  requestHeadBytesMax,
  requestHeadTimeoutMs,
} from "../limits.ts";
import { readHeader } from "./identity.ts";

export type RequestListener = (request: IncomingMessage, response: ServerResponse) => void;

interface Connection {
  requests: number;
  /** When the connection became idle. */
  idleSinceMs: MonotonicMs;
}

/**
 * Serves HTTP/1.1 on sockets that were accepted elsewhere. node:http enforces header and idle timeouts only on sockets
 * of its own listeners, so this class closes connections that stay too long without a request.
 */
export class HttpServer {
  readonly #server: Server;
  readonly #clock: Clock;
  readonly #logLimiter: PeerLogLimiter;
  readonly #connections = new Map<Socket, Connection>();
  #sweep: Timer | undefined;

  constructor(
    listener: RequestListener,
    { clock, logLimiter }: { readonly clock: Clock; readonly logLimiter: PeerLogLimiter },
  ) {
    this.#clock = clock;
    this.#logLimiter = logLimiter;
    // Node's timeouts are disabled, because a stream or a large snapshot may outlast them. This class has its own.
    const times = { headersTimeout: 0, requestTimeout: 0, keepAliveTimeout: 0 };
    this.#server = createServer({ ...times, maxHeaderSize: requestHeadBytesMax }, (request, response) => {
      this.#begun(request.socket, response);
      const rejection = checkBrowser(request);
      if (rejection === undefined) listener(request, response);
      else respondError(request, response, rejection);
    });
    // Node would send "100 Continue" for any request. Here the listener decides.
    this.#server.on("checkContinue", (request, response) => this.#server.emit("request", request, response));
    this.#server.on("clientError", (error: NodeJS.ErrnoException, socket: Socket) => {
      // Only parse errors are logged here. A broken connection is reported by the handlers of its requests.
      const isMalformed = error.code?.startsWith("HPE_") === true;
      if (isMalformed) {
        this.#warn("received a malformed HTTP request", socket, error.message);
      }
      socket.destroy();
    });
  }

  /** Takes ownership of the socket. */
  accept(socket: Socket): void {
    if (this.#connections.size >= connectionsMax) this.#makeRoom(socket);
    this.#connections.set(socket, { requests: 0, idleSinceMs: this.#clock.monotonicMs() });
    socket.on("close", () => this.#connections.delete(socket));
    this.#server.emit("connection", socket);
    this.#sweep ??= this.#sweepTimer();
  }

  /** Destroys all connections. */
  close(): void {
    this.#sweep?.cancel();
    for (const socket of this.#connections.keys()) socket.destroy();
  }

  #begun(socket: Socket, response: ServerResponse): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) return;
    connection.requests++;
    response.on("close", () => {
      connection.requests--;
      connection.idleSinceMs = this.#clock.monotonicMs();
    });
  }

  /** Closes the connection that has been idle for longest, or else the oldest one. */
  #makeRoom(newcomer: Socket): void {
    let victim: Socket | undefined;
    let sinceMs = Number.POSITIVE_INFINITY;
    for (const [socket, { requests, idleSinceMs }] of this.#connections) {
      if (requests > 0 || idleSinceMs >= sinceMs) continue;
      victim = socket;
      sinceMs = idleSinceMs;
    }
    this.#warn("too many peer connections", newcomer, `${connectionsMax} are open`);
    victim ??= this.#connections.keys().next().value;
    if (victim === undefined) return;
    this.#connections.delete(victim);
    victim.destroy();
  }

  #sweepTimer(): Timer {
    return this.#clock.after(requestHeadTimeoutMs, () => {
      const nowMs = this.#clock.monotonicMs();
      for (const [socket, { requests, idleSinceMs }] of this.#connections) {
        if (requests === 0 && nowMs - idleSinceMs >= requestHeadTimeoutMs) socket.destroy();
      }
      this.#sweep = this.#connections.size > 0 ? this.#sweepTimer() : undefined;
    });
  }

  #warn(message: string, socket: Socket, error: string): void {
    const remote = socket.remoteAddress ?? "unknown";
    this.#logLimiter.warn(message, remote, { "remote-addr": remote, error });
  }
}

/** `--cors` does not apply to the peer port. */
function checkBrowser({ method = "GET", headers, socket }: IncomingMessage): ReturnType<typeof browserRejection> {
  const get = (name: string): string | undefined => readHeader(headers, name);
  const request = { method, headers: { get }, host: headers.host ?? "", isTls: "encrypted" in socket };
  return browserRejection(noForeignPages, request);
}

/** Names and texts may come from remote peers, so they are truncated. */
const aboutCharactersMax = 100;

interface Subject {
  readonly sinceMs: number;
  heldBack: number;
}

/**
 * Rate-limits logs of problems that remote peers can trigger: each cause once per interval, with the number of
 * suppressed lines.
 */
export class PeerLogLimiter {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #subjects = new Map<string, Subject>();

  constructor({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** `message` and `about`, the source of the problem, together identify the cause. */
  warn(message: string, about: string, fields: LogFields): void {
    this.#log("warn", { message, about, fields });
  }

  /** Like `warn`, but logs at the info level. */
  info(message: string, about: string, fields: LogFields): void {
    this.#log("info", { message, about, fields });
  }

  #log(
    level: "warn" | "info",
    { message, about, fields }: { message: string; about: string; fields: LogFields },
  ): void {
    const nowMs = this.#clock.monotonicMs();
    const subject = `${message} ${about.slice(0, aboutCharactersMax)}`;
    const known = this.#subjects.get(subject);
    if (known !== undefined && nowMs - known.sinceMs < logIntervalMs) {
      known.heldBack++;
      return;
    }
    this.#subjects.delete(subject);
    if (this.#subjects.size >= logSubjectsMax) this.#forgetOldest();
    this.#subjects.set(subject, { sinceMs: nowMs, heldBack: 0 });
    const heldBack = known?.heldBack ?? 0;
    this.#logger[level](message, heldBack === 0 ? fields : { ...fields, "held-back": heldBack });
  }

  #forgetOldest(): void {
    for (const subject of this.#subjects.keys()) {
      this.#subjects.delete(subject);
      return;
    }
  }
}

// Errors are sent as one line of plain text, as Go's net/http does in etcd.

/** Ends a request early; `message` is sent to the other side. */
export class RequestError extends Error {
  override readonly name = "RequestError";
  readonly status: number;

  constructor(status: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.status = status;
  }
}

/** The response of Go's mux for an unknown path. */
export function notFound(): RequestError {
  return new RequestError(404, "404 page not found");
}

export function respond(response: ServerResponse, contentType: string, body: Buffer | string): void {
  response.writeHead(200, { "Content-Type": contentType, "Content-Length": Buffer.byteLength(body) });
  response.end(body);
}

export function respondJson(response: ServerResponse, json: string): void {
  respond(response, "application/json", `${json}\n`);
}

export function respondNoContent(response: ServerResponse): void {
  response.writeHead(204).end();
}

/** Sends an error response. If the request is incomplete, the connection is closed instead of reading the rest. */
export function respondError(
  { complete }: IncomingMessage,
  response: ServerResponse,
  { status, message }: { readonly status: number; readonly message: string },
): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const body = `${message}\n`;
  if (!complete) response.shouldKeepAlive = false;
  response.writeHead(status, {
    "Content-Type": "text/plain; charset=utf-8",
    "X-Content-Type-Options": "nosniff",
    "Content-Length": Buffer.byteLength(body),
  });
  response.end(body);
}

/** @throws {RequestError} */
export function requireMethod(request: IncomingMessage, response: ServerResponse, method: "GET" | "POST"): void {
  if (request.method === method) return;
  response.setHeader("Allow", method);
  throw new RequestError(405, "Method Not Allowed");
}

/** A body as it arrives. If the reader stops early, the connection stays open for a response. */
function readChunks(request: IncomingMessage): AsyncIterable<Buffer> {
  return request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>;
}

/** Total size of the request bodies in memory. */
export interface BodiesInMemory {
  bytes: number;
}

interface BodyLimits {
  readonly clock: Clock;
  readonly bodies: BodiesInMemory;
  readonly bytesMax: number;
}

/**
 * Reads a body with limits for its size and time.
 * @throws {RequestError}
 */
export async function readBody(request: IncomingMessage, { clock, bodies, bytesMax }: BodyLimits): Promise<Buffer> {
  const tooLarge = () => new RequestError(413, `the body exceeds ${bytesMax} bytes`);
  if (Number(request.headers["content-length"] ?? 0) > bytesMax) throw tooLarge();
  const chunks: Buffer[] = [];
  let size = 0;
  const timer = clock.after(requestBodyTimeoutMs, () => {
    request.destroy(new Error(`the body took over ${requestBodyTimeoutMs} ms`));
  });
  try {
    for await (const chunk of readChunks(request)) {
      size += chunk.length;
      bodies.bytes += chunk.length;
      if (size > bytesMax || bodies.bytes > requestBodiesBytesMax) break;
      chunks.push(chunk);
    }
    const isFull = bodies.bytes > requestBodiesBytesMax;
    if (isFull) throw new RequestError(503, "too many requests are being read");
    if (size > bytesMax) throw tooLarge();
    return Buffer.concat(chunks);
  } catch (cause) {
    if (cause instanceof RequestError) throw cause;
    throw new RequestError(400, "error reading body", { cause });
  } finally {
    timer.cancel();
    bodies.bytes -= size;
  }
}
