// Websockets, compatible with upstream etcd's websocket proxy: the client's messages form the request's body, and each
// line of the response is a message. Browsers cannot set headers, so the token comes as the protocol "Bearer, TOKEN" or
// as the cookie `token`.
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { PassThrough } from "node:stream";
import { type WebSocket, WebSocketServer } from "ws";
import type { Turns } from "../../platform/base/index.ts";
import { type OnInternalError, reserveOnSocket } from "../http2/index.ts";
import { browserFields } from "./browser-rules.ts";
import { type HttpRequest, type HttpResponse, isCallError, isWhole } from "./http-handler.ts";
import { pieceBytes, requestStateBytes, sendStallMs, websocketMessageBytesMax } from "./limits.ts";
import { intermediaryField } from "./proxy-protocol.ts";
import { type Output, whileUnread } from "./unread-output.ts";
import { freeLine, newline, wholeLines } from "./whole-lines.ts";

/** The header of a ping or pong from a client, with its mask. */
const controlHeadBytes = 6;
const ignoredTokenFields = ["authorization", "grpc-metadata-authorization", "grpc-metadata-token"];

interface Upgrade {
  readonly incoming: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
}

interface WebsocketOptions {
  readonly onInternalError: OnInternalError;
  readonly turns: Turns | undefined;
}

export function isWebsocket({ headers }: Pick<IncomingMessage, "headers">): boolean {
  return headers.upgrade?.toLowerCase() === "websocket";
}

export class Websockets {
  readonly #handler: (request: HttpRequest) => Promise<HttpResponse>;
  readonly #options: WebsocketOptions;
  readonly #server = new WebSocketServer({
    noServer: true,
    maxPayload: websocketMessageBytesMax,
    handleProtocols: (protocols) => (protocols.has("Bearer") ? "Bearer" : false),
  });

  /** @param handler - handles the request that a websocket represents */
  constructor(handler: (request: HttpRequest) => Promise<HttpResponse>, options: WebsocketOptions) {
    this.#handler = handler;
    this.#options = options;
  }

  begin(request: HttpRequest, { incoming, socket, head }: Upgrade): void {
    this.#server.handleUpgrade(incoming, socket, head, (websocket) => {
      const { onInternalError, turns } = this.#options;
      const memory = reserveOnSocket(socket);
      memory.charge(requestStateBytes);
      websocket.once("close", () => memory.close());
      const body = createBody(websocket, { socket, memory, turns });
      const headers = forwardedHeaders(request.headers);
      const onGone = (listener: () => void): void => {
        if (websocket.readyState === websocket.OPEN) websocket.once("close", listener);
        else listener();
      };
      const upgraded = { ...request, method: "POST", isWebsocket: true, headers, body, memory, onGone };
      this.#handler(upgraded)
        .then((response) => send(websocket, response, { memory, turns }).finally(response.release))
        .catch((error: unknown) => {
          if (!isCallError(error)) onInternalError(error, request.path);
          websocket.terminate();
        });
    });
  }

  terminateAll(): void {
    for (const websocket of this.#server.clients) websocket.terminate();
  }
}

/**
 * Turns a websocket's messages into a request body. `ws` buffers a whole message before it can be rejected, so input is
 * charged to the memory budget from its arrival until it is read.
 */
function createBody(
  websocket: WebSocket,
  { socket, memory, turns }: Output & { readonly socket: Duplex },
): PassThrough {
  const body = new PassThrough();
  let arrivingBytes = 0;
  let unreadBytes = 0;
  let isWaiting = false;
  const resume = (): void => {
    if (!isWaiting && !body.writableNeedDrain) websocket.resume();
  };
  socket.prependListener("data", (chunk: Buffer) => {
    arrivingBytes += chunk.length;
    memory.charge(chunk.length);
    memory.awaitClient(true);
    if (turns === undefined || isWaiting || chunk.length < pieceBytes / 4) return;
    isWaiting = true;
    websocket.pause();
    turns.wait(() => {
      isWaiting = false;
      resume();
    }, "heavy");
  });
  websocket.on("message", (data: Buffer) => {
    memory.shrink(arrivingBytes);
    memory.awaitClient(false);
    arrivingBytes = 0;
    if (body.write(data)) return;
    unreadBytes += data.length;
    memory.charge(data.length);
    websocket.pause();
  });
  // The bytes of a ping or pong are released, or they would accumulate on an idle websocket. Only that frame's bytes
  // are released, because it may arrive between the fragments of a message.
  const onControl = ({ length }: Buffer): void => {
    const frameBytes = Math.min(arrivingBytes, length + controlHeadBytes);
    arrivingBytes -= frameBytes;
    memory.shrink(frameBytes);
    if (arrivingBytes === 0) memory.awaitClient(false);
  };
  websocket.on("ping", onControl).on("pong", onControl);
  body.on("drain", () => {
    memory.shrink(unreadBytes);
    unreadBytes = 0;
    resume();
  });
  websocket.once("close", () => body.end());
  // `ws` closes the connection after a protocol error.
  websocket.on("error", () => undefined);
  return body;
}

function forwardedHeaders(headers: HttpRequest["headers"]): HttpRequest["headers"] {
  const forwarded = new Map<string, string>();
  const protocolToken = /Bearer,(.*)/s.exec(headers.get("sec-websocket-protocol") ?? "")?.[1]?.trim();
  const [, cookieToken] = /(?:^|;\s*)token=([^;]*)/.exec(headers.get("cookie") ?? "") ?? [];
  const token = cookieToken ?? protocolToken;
  if (token !== undefined) forwarded.set("authorization", `Bearer ${token}`);
  for (const name of [intermediaryField, ...browserFields]) {
    if (headers.has(name)) forwarded.set(name, headers.get(name)!);
  }
  // A token that is ignored must not leave its client with the user of a certificate.
  if (token === undefined && ignoredTokenFields.some((name) => headers.has(name)))
    forwarded.set(intermediaryField, "*/*");
  return forwarded;
}

/** Sends each line as one frame, because simple clients parse every frame as a message. See `wholeLines` for limits. */
async function send(websocket: WebSocket, { body }: HttpResponse, output: Output): Promise<void> {
  for await (const line of wholeLines(endLastLine(body), output)) {
    await whileUnread(sendLine(websocket, line), { ...output, bytes: websocket.bufferedAmount });
    if (websocket.readyState !== websocket.OPEN) return;
  }
  websocket.close(1000);
}

async function* endLastLine(body: HttpResponse["body"]): AsyncGenerator<string, void> {
  let isMidLine = false;
  for await (const piece of isWhole(body) ? [body] : body) {
    const text = String(piece);
    if (text !== "") isMidLine = !text.endsWith("\n");
    yield text;
  }
  if (isMidLine) yield "\n";
}

/** Resolves when the line is written or the websocket is closed, at the latest after `sendStallMs`. */
function sendLine(websocket: WebSocket, line: Buffer): Promise<void> {
  return new Promise((resolve) => {
    const timeout = setTimeout(() => websocket.terminate(), sendStallMs).unref();
    const fin = line.at(-1) === newline;
    websocket.send(fin ? line.subarray(0, -1) : line, { binary: false, fin }, (error) => {
      clearTimeout(timeout);
      if (!error) freeLine(line);
      resolve();
    });
  });
}
