// Websockets, compatible with upstream etcd's websocket proxy: the client's messages form the request's body, and each
// line of the response is a message. Browsers cannot set headers, so the token comes as the protocol "Bearer, TOKEN" or
// as the cookie `token`.
import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { PassThrough } from "node:stream";
import { type WebSocket, WebSocketServer } from "ws";
import type { OnInternalError } from "../http2/index.ts";
import type { HttpRequest, HttpResponse } from "./http-handler.ts";
import { sendStallMs, websocketMessageBytesMax } from "./limits.ts";
import { intermediaryField } from "./proxy-protocol.ts";

interface Upgrade {
  readonly incoming: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
}

export function isWebsocket({ headers }: Pick<IncomingMessage, "headers">): boolean {
  return headers.upgrade?.toLowerCase() === "websocket";
}

export class Websockets {
  readonly #handler: (request: HttpRequest) => Promise<HttpResponse>;
  readonly #onInternalError: OnInternalError;
  readonly #server = new WebSocketServer({
    noServer: true,
    maxPayload: websocketMessageBytesMax,
    handleProtocols: (protocols) => (protocols.has("Bearer") ? "Bearer" : false),
  });

  /** @param handler - handles the request that a websocket represents */
  constructor(handler: (request: HttpRequest) => Promise<HttpResponse>, onInternalError: OnInternalError) {
    this.#handler = handler;
    this.#onInternalError = onInternalError;
  }

  begin(request: HttpRequest, { incoming, socket, head }: Upgrade): void {
    this.#server.handleUpgrade(incoming, socket, head, (websocket) => {
      const body = createBody(websocket);
      const headers = forwardedHeaders(request.headers);
      const onGone = (listener: () => void): void => {
        if (websocket.readyState === websocket.OPEN) websocket.once("close", listener);
        else listener();
      };
      const upgraded = { ...request, method: "POST", isWebsocket: true, headers, body, onGone };
      this.#handler(upgraded)
        .then((response) => send(websocket, response).finally(response.release))
        .catch((error: unknown) => {
          this.#onInternalError(error, request.path);
          websocket.terminate();
        });
    });
  }

  terminateAll(): void {
    for (const websocket of this.#server.clients) websocket.terminate();
  }
}

function createBody(websocket: WebSocket): PassThrough {
  const body = new PassThrough();
  websocket.on("message", (data: Buffer) => {
    if (!body.write(data)) websocket.pause();
  });
  body.on("drain", () => websocket.resume());
  websocket.once("close", () => body.end());
  // `ws` closes the connection after a protocol error.
  websocket.on("error", () => undefined);
  return body;
}

function forwardedHeaders(headers: HttpRequest["headers"]): HttpRequest["headers"] {
  const forwarded = new Map<string, string>();
  const [, protocolToken] = /Bearer,\s*(.*?)\s*$/.exec(headers.get("sec-websocket-protocol") ?? "") ?? [];
  const [, cookieToken] = /(?:^|;\s*)token=([^;]*)/.exec(headers.get("cookie") ?? "") ?? [];
  const token = cookieToken ?? protocolToken;
  if (token !== undefined) forwarded.set("authorization", `Bearer ${token}`);
  if (headers.has(intermediaryField)) forwarded.set(intermediaryField, "*/*");
  return forwarded;
}

async function send(websocket: WebSocket, { body }: HttpResponse): Promise<void> {
  const pieces = typeof body === "string" || Buffer.isBuffer(body) ? [String(body)] : body;
  let isMidLine = false;
  for await (const piece of pieces) {
    for (const part of String(piece).split(/(?<=\n)/)) {
      const isEnd = part.endsWith("\n");
      await sendPart(websocket, isEnd ? part.slice(0, -1) : part, { fin: isEnd });
      isMidLine = !isEnd;
    }
    if (websocket.readyState !== websocket.OPEN) return;
  }
  if (isMidLine) await sendPart(websocket, "", { fin: true });
  websocket.close(1000);
}

/** Resolves when the text is written or the websocket is closed, at the latest after `sendStallMs`. */
function sendPart(websocket: WebSocket, text: string, { fin }: { fin: boolean }): Promise<void> {
  return new Promise((resolve) => {
    const timeout = setTimeout(() => websocket.terminate(), sendStallMs).unref();
    websocket.send(text, { binary: false, fin }, () => {
      clearTimeout(timeout);
      resolve();
    });
  });
}
