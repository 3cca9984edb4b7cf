import { type IncomingMessage, Server, type ServerOptions, type ServerResponse } from "node:http";
import type { Logger, Turns } from "../../platform/base/index.ts";
import {
  describePeer,
  ErrorCode,
  findAccount,
  type Http2Stream,
  logInternalErrors,
  type OnInternalError,
  type RequestHead,
  reserveOnSocket,
  type StreamReceiver,
} from "../http2/index.ts";
import { acceptBareLineFeeds } from "./bare-line-feeds.ts";
import { browserRejection, noForeignPages } from "./browser-rules.ts";
import { allowHalfClose } from "./half-close.ts";
import {
  type HttpEndpoints,
  type HttpRequest,
  type HttpResponse,
  isAborted,
  isCallError,
  isWhole,
  textResponse,
} from "./http-handler.ts";
import { Http2Body, Http2ResponseWriter } from "./http2-body.ts";
import { pieceBytes, requestStateBytes, sendStallMs } from "./limits.ts";
import { serializePipelined } from "./pipelining.ts";
import { explainRejections } from "./rejected-requests.ts";
import { parseTarget } from "./request-target.ts";
import { chooseTurnWeight } from "./turn-weight.ts";
import { type Output, outputCopies, whileUnread } from "./unread-output.ts";
import { isWebsocket, Websockets } from "./websocket.ts";
import { wholeLines, writeLine } from "./whole-lines.ts";

interface HeadTimeout {
  /** How long a client may take to send a request's head. */
  readonly timeoutMs: number;
  /** The interval at which Node checks the timeout. */
  readonly checkMs: number;
}

const defaultHeadTimeout: HeadTimeout = { timeoutMs: 10_000, checkMs: 2_000 };
/** How long an idle connection is kept. */
const idleTimeoutMs = 60_000;

/** Closes websockets as well, which Node's server leaves open. */
class EndpointServer extends Server {
  readonly #websockets: Websockets;

  constructor(options: ServerOptions, websockets: Websockets) {
    super(options);
    this.#websockets = websockets;
  }

  override closeAllConnections(): void {
    super.closeAllConnections();
    this.#websockets.terminateAll();
  }
}

interface ServeOptions {
  /** @default logs the error */
  readonly onInternalError?: OnInternalError;
  /** Each request waits for a turn. @default requests are served at once */
  readonly turns?: Turns | undefined;
}

interface Http1Options extends ServeOptions {
  /** Tests can shorten the timeout here, because Node's server cannot use a fake clock. */
  readonly headTimeout?: HeadTimeout;
}

/** An HTTP/1.1 server for the endpoints; sockets are handed to it by its "connection" event. */
export function http1Server(
  endpoints: HttpEndpoints,
  logger: Logger,
  { onInternalError = logInternalErrors(logger), turns, headTimeout = defaultHeadTimeout }: Http1Options = {},
): Server {
  const respond = (request: HttpRequest) => callHandler(endpoints, { request, onInternalError, turns });
  const websockets = new Websockets(respond, { onInternalError, turns });
  const options: ServerOptions = {
    headersTimeout: headTimeout.timeoutMs,
    keepAliveTimeout: idleTimeoutMs,
    connectionsCheckingInterval: headTimeout.checkMs,
    // Streaming clients may send for as long as they like.
    requestTimeout: 0,
    shouldUpgradeCallback(incoming) {
      try {
        if (!isWebsocket(incoming)) return false;
        const request = fromHttp1(incoming);
        return checkBrowser(endpoints, request) === undefined && endpoints.acceptsWebsocket(request);
      } catch (error) {
        onInternalError(error);
        return false;
      }
    },
  };
  const server = new EndpointServer(options, websockets);
  acceptBareLineFeeds(server);
  explainRejections(server);
  server.on(
    "request",
    serializePipelined((incoming, outgoing) => {
      const { socket } = incoming;
      allowHalfClose(server, outgoing);
      const memory = reserveOnSocket(socket);
      memory.charge(requestStateBytes + findReadAheadBytes(incoming));
      // The reservation lasts until the response closes, because it may still be in the socket when `serve` returns.
      memory.retain();
      if (socket.destroyed) memory.close();
      else outgoing.once("close", () => memory.close());
      const serve = async (): Promise<void> => {
        const response = await respond(fromHttp1(incoming, { onGone: onClientGone(incoming, outgoing), memory }));
        try {
          discardRest(incoming, turns);
          await sendHttp1(outgoing, response, { memory, turns });
        } finally {
          response.release?.();
        }
      };
      serve()
        .catch((error: unknown) => {
          if (!isCallError(error)) onInternalError(error, parseTarget(incoming.url ?? "/").path);
          outgoing.destroy();
        })
        .finally(() => memory.release());
    }),
  );
  server.on("upgrade", (incoming, socket, head) => {
    try {
      websockets.begin(fromHttp1(incoming), { incoming, socket, head });
    } catch (error) {
      onInternalError(error);
      socket.destroy();
    }
  });
  // Node checks timeouts only once a server listens, which this one never does. Without the event,
  // `closeAllConnections` would not work either.
  server.emit("listening");
  return server;
}

const neverGone = (): void => undefined;

/** `HttpRequest.onGone` for HTTP/1.1. */
export function onClientGone({ socket }: IncomingMessage, outgoing: ServerResponse): HttpRequest["onGone"] {
  return (listener) => {
    if (socket.destroyed) listener();
    else {
      outgoing.once("close", () => {
        if (!outgoing.writableFinished) listener();
      });
    }
  };
}

/** Handles plain HTTP/2 requests in a gRPC server. */
export function http2Handler(
  endpoints: HttpEndpoints,
  logger: Logger,
  { onInternalError = logInternalErrors(logger), turns }: ServeOptions = {},
): (stream: Http2Stream, head: RequestHead, isLast: boolean) => StreamReceiver {
  return (stream, head, isLast) => {
    const body = new Http2Body(stream, isLast);
    const outlet = new Http2ResponseWriter(stream);
    const request = fromHttp2(head, { stream, body, outlet });
    stream.memory.charge(requestStateBytes);
    stream.memory.retain();
    const serve = async (): Promise<void> => {
      const response = await callHandler(endpoints, { request, onInternalError, turns });
      try {
        body.resume();
        await sendHttp2(outlet, response, { isHead: head.method === "HEAD", turns });
      } finally {
        response.release?.();
      }
    };
    serve()
      .catch((error: unknown) => {
        if (!isCallError(error)) onInternalError(error, request.path);
        stream.reset(ErrorCode.internalError);
        outlet.lose();
      })
      .finally(() => stream.memory.release());
    return {
      onData: (bytes, start, end, isLastData) => body.accept(bytes.subarray(start, end), { isLast: isLastData }),
      onTrailers: () => body.accept(undefined, { isLast: true }),
      onReset() {
        outlet.lose();
        body.destroy();
      },
      onDrain: () => outlet.drained(),
    };
  };
}

function checkBrowser({ browsers = noForeignPages }: HttpEndpoints, request: HttpRequest): HttpResponse | undefined {
  // A websocket was checked at its upgrade.
  const rejection = request.isWebsocket ? undefined : browserRejection(browsers, request);
  return rejection && textResponse(rejection.status, `${rejection.message}\n`);
}

async function callHandler(
  endpoints: HttpEndpoints,
  { request, onInternalError, turns }: { readonly request: HttpRequest } & Required<ServeOptions>,
): Promise<HttpResponse> {
  await turns?.take(chooseTurnWeight(request, "light"));
  try {
    const response = checkBrowser(endpoints, request) ?? (await endpoints.handle(request));
    // Many requests may have waited for the same response, such as the metrics.
    if (isWhole(response.body) && response.body.length > pieceBytes) await turns?.take("heavy");
    return response;
  } catch (error) {
    if (!isAborted(request.body)) onInternalError(error, request.path);
    return { status: 500, headers: {}, body: "Internal Server Error\n" };
  }
}

/** Estimates how much of a body Node buffers before the handler reads it. */
function findReadAheadBytes({ headers }: IncomingMessage): number {
  return Math.min(2 * pieceBytes, Number(headers["content-length"]) || 0);
}

/** Reads what the handler has left of a body, one chunk per turn. */
function discardRest(body: IncomingMessage, turns: Turns | undefined): void {
  if (body.complete && body.readableLength === 0) return;
  if (turns !== undefined) {
    body.on("data", () => {
      body.pause();
      turns.wait(() => body.resume(), "heavy");
    });
  }
  body.resume();
}

/** Without a memory reservation of its own, the request uses that of its connection. */
function fromHttp1(
  incoming: IncomingMessage,
  { onGone = neverGone, memory = findAccount(incoming.socket).connection }: Partial<HttpRequest> = {},
): HttpRequest {
  const headers = new Map<string, string>();
  for (const name in incoming.headers) {
    const value = incoming.headers[name];
    if (value !== undefined) headers.set(name, Array.isArray(value) ? value.join(", ") : value);
  }
  const { path, query, rawQuery } = parseTarget(incoming.url ?? "/");
  return {
    method: incoming.method ?? "GET",
    path,
    query,
    rawQuery,
    headers,
    host: headers.get("host") ?? "",
    isTls: "encrypted" in incoming.socket,
    peer: describePeer(incoming.socket),
    body: incoming,
    memory,
    onGone,
  };
}

async function sendHttp1(
  outgoing: ServerResponse,
  { status, headers, body, hasLines }: HttpResponse,
  { memory, turns }: Output,
): Promise<void> {
  if (isWhole(body)) {
    const length = Buffer.byteLength(body);
    outgoing.writeHead(status, { ...headers, "Content-Length": length });
    outgoing.end(body);
    memory.charge(outputCopies * length);
    memory.awaitClient(true);
    return;
  }
  outgoing.writeHead(status, headers);
  outgoing.flushHeaders();
  for await (const piece of hasLines ? wholeLines(body, { memory }) : body) {
    if (outgoing.destroyed) return;
    keepChunksSeparate(outgoing);
    const hasRoom = hasLines ? writeLine(outgoing, piece as Buffer) : outgoing.write(piece);
    if (!hasRoom) await whileUnread(drained(outgoing), { memory, turns, bytes: outgoing.writableLength });
  }
  outgoing.end();
}

/**
 * Node joins the writes of one tick into one chunk unless the socket is already corked, and some clients fail on a
 * chunk with two messages. With the socket corked, each write is a chunk and they still share a system call.
 */
function keepChunksSeparate({ socket }: ServerResponse): void {
  if (socket === null || socket.writableCorked > 0) return;
  socket.cork();
  process.nextTick(() => socket.uncork());
}

/** Resolves when the client has read the output or is disconnected, at the latest after `sendStallMs`. */
function drained(outgoing: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    if (outgoing.destroyed) return resolve();
    const stallTimer = setTimeout(() => outgoing.destroy(), sendStallMs).unref();
    const go = (): void => {
      clearTimeout(stallTimer);
      outgoing.off("drain", go).off("close", go);
      resolve();
    };
    outgoing.once("drain", go).once("close", go);
  });
}

function fromHttp2(
  head: RequestHead,
  {
    stream,
    body,
    outlet,
  }: { readonly stream: Http2Stream; readonly body: Http2Body; readonly outlet: Http2ResponseWriter },
): HttpRequest {
  return {
    method: head.method,
    ...parseTarget(head.path),
    headers: new Map(head.fields.map(({ name, value }) => [name, value])),
    host: head.authority,
    isTls: stream.peer.isEncrypted,
    peer: stream.peer,
    body,
    memory: stream.memory,
    onGone: (listener) => outlet.onGone(listener),
  };
}

async function sendHttp2(
  outlet: Http2ResponseWriter,
  { status, headers, body }: HttpResponse,
  { isHead, turns }: { readonly isHead: boolean; readonly turns: Turns | undefined },
): Promise<void> {
  const fields = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value] as const);
  if (isWhole(body)) {
    const bytes = typeof body === "string" ? Buffer.from(body) : body;
    outlet.begin(status, [...fields, ["content-length", String(bytes.length)]]);
    if (bytes.length > 0 && !isHead) await outlet.write(bytes);
  } else {
    outlet.begin(status, fields);
    for await (const piece of isHead ? [] : body) {
      if (outlet.isLost) return;
      await outlet.write(Buffer.from(piece));
      if (piece.length >= pieceBytes) await turns?.take("heavy");
    }
  }
  outlet.finish();
}
