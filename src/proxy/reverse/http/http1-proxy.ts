import { type IncomingMessage, Server, type ServerResponse, STATUS_CODES } from "node:http";
import { type Duplex, Readable, Writable } from "node:stream";
import { Holding, type Reservation } from "../../../platform/base/index.ts";
import {
  acceptBareLineFeeds,
  allowHalfClose,
  explainRejections,
  type HttpResponse,
  isWebsocket,
  onClientGone,
  parseTarget,
  serializePipelined,
  wholeLines,
  writeLine,
} from "../../../wire/http/index.ts";
import { type OnInternalError, reserveOnSocket } from "../../../wire/http2/index.ts";
import type { ClientSession } from "../../core/index.ts";
import { httpLimits } from "../limits.ts";
import { pairHeaders } from "./forwarded-headers.ts";
import type { PlainProxy } from "./plain-proxy.ts";
import { isJsonStream } from "./request-kinds.ts";

/** These timeouts match those of a member's own HTTP/1.1 server. */
const headTimeoutMs = 10_000;
const idleTimeoutMs = 60_000;
const checkMs = 2_000;

/**
 * Serves HTTP/1.1 on sockets that are handed over by its "connection" event. Bodies and websockets pass as they are.
 */
export class Http1Proxy extends Server {
  readonly #proxy: PlainProxy;
  readonly #sessions = new WeakMap<Duplex, ClientSession>();
  readonly #tunnels = new Set<Duplex>();

  constructor(proxy: PlainProxy, onInternalError: OnInternalError) {
    super({
      headersTimeout: headTimeoutMs,
      keepAliveTimeout: idleTimeoutMs,
      connectionsCheckingInterval: checkMs,
      // Streaming clients may send for as long as they like.
      requestTimeout: 0,
      // After any other upgrade the proxy could not inspect the traffic. Such a request is served as an ordinary one.
      shouldUpgradeCallback: (incoming) => incoming.method === "GET" && isWebsocket(incoming),
    });
    this.#proxy = proxy;
    acceptBareLineFeeds(this);
    explainRejections(this);
    this.on(
      "request",
      serializePipelined((incoming, outgoing) => {
        this.#serve(incoming, outgoing).catch((error: unknown) => {
          onInternalError(error);
          outgoing.destroy();
        });
      }),
    );
    this.on("upgrade", (incoming, socket, head) => {
      this.#tunnel(incoming, socket, head).catch((error: unknown) => {
        onInternalError(error);
        socket.destroy();
      });
    });
    // Node checks timeouts only once a server listens, which this one never does.
    this.emit("listening");
  }

  override closeAllConnections(): void {
    super.closeAllConnections();
    for (const socket of this.#tunnels) socket.destroy();
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    allowHalfClose(this, outgoing);
    const memory = reserveUntilClosed(incoming.socket, outgoing);
    const request = this.#request(incoming, memory);
    const result = await this.#proxy.reply({ ...request, onGone: onClientGone(incoming, outgoing) });
    if (result.kind === "own") {
      sendOwn(outgoing, result.reply);
      incoming.resume();
      return;
    }
    const { response, fields } = result;
    outgoing.writeHead(
      response.statusCode ?? 502,
      response.statusMessage,
      [...fields].flatMap(([name, values]) => values.flatMap((value) => [name, value])),
    );
    outgoing.flushHeaders();
    // A truncated response must not look complete.
    response.on("error", () => outgoing.destroy());
    response.on("aborted", () => outgoing.destroy());
    if (isJsonStream(request.target)) pipeLines(response, outgoing, memory);
    else pipeToClient(response, outgoing, memory);
  }

  #request(incoming: IncomingMessage, memory: Reservation) {
    const { "content-length": length, "transfer-encoding": coding } = incoming.headers;
    return {
      bodyBytes: length !== undefined ? Number(length) : coding === undefined ? 0 : undefined,
      method: incoming.method ?? "GET",
      target: parseTarget(incoming.url ?? "/"),
      fields: [...pairHeaders(incoming.rawHeaders)],
      host: incoming.headers.host ?? "",
      isTls: "encrypted" in incoming.socket,
      address: incoming.socket.remoteAddress ?? "",
      body: incoming,
      memory,
      session: this.#sessionOf(incoming.socket),
    };
  }

  #sessionOf(socket: Duplex): ClientSession {
    const known = this.#sessions.get(socket) ?? { member: undefined, revision: 0 };
    this.#sessions.set(socket, known);
    return known;
  }

  /** Tunnels a websocket. */
  async #tunnel(incoming: IncomingMessage, client: Duplex, head: Buffer): Promise<void> {
    client.on("error", () => client.destroy());
    this.#tunnels.add(client);
    client.once("close", () => this.#tunnels.delete(client));
    const memory = reserveUntilClosed(client, client);
    const onGone = (listener: () => void): void => void client.once("close", listener);
    const upgrade = await this.#proxy.upgrade({ ...this.#request(incoming, memory), onGone });
    if ("status" in upgrade) return endWith(client, upgrade);
    const { response, tunnel: member } = upgrade;
    client.write(headText(response));
    (member ?? response).on("error", () => client.destroy());
    if (member === undefined) return pipeToClient(response, client.resume(), memory);
    member.once("close", () => client.destroy());
    if (head.length > 0) member.write(head);
    pipeToClient(member, client, memory);
    chargedPipe(client, member, memory);
  }
}

/** Node's parser does not keep the member's chunks, so the messages of a stream are put together again. */
function pipeLines(response: IncomingMessage, outgoing: ServerResponse, memory: Reservation): void {
  const lines = Readable.from(wholeLines(response, { memory }), { highWaterMark: 0 });
  const sink = new Writable({ write: (line: Buffer, _encoding, done) => writeLine(outgoing, line, done) });
  lines.on("error", () => outgoing.destroy());
  sink.on("finish", () => outgoing.end());
  pipeToClient(lines, sink, memory);
}

function reserveUntilClosed(socket: Duplex, user: Duplex | ServerResponse): Reservation {
  const memory = reserveOnSocket(socket);
  if (socket.destroyed) memory.close();
  else user.once("close", () => memory.close());
  return memory;
}

function endWith(client: Duplex, { status, body }: HttpResponse): void {
  const text = typeof body === "string" ? body : "";
  const fields = `Content-Type: text/plain; charset=utf-8\r\nContent-Length: ${Buffer.byteLength(text)}\r\n`;
  // Input is read and dropped, or the client's end of the connection would never be noticed.
  client.resume().end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n${fields}Connection: close\r\n\r\n${text}`);
}

function headText({ statusCode, statusMessage, rawHeaders }: IncomingMessage): string {
  const fields = [...pairHeaders(rawHeaders)].map(([name, value]) => `${name}: ${value}\r\n`);
  return `HTTP/1.1 ${statusCode} ${statusMessage}\r\n${fields.join("")}\r\n`;
}

function sendOwn(outgoing: ServerResponse, { status, headers, body }: HttpResponse): void {
  const text = typeof body === "string" || Buffer.isBuffer(body) ? body : "";
  outgoing.writeHead(status, { ...headers, "Content-Length": Buffer.byteLength(text) });
  outgoing.end(text);
}

/** Pipes, and charges the buffers on both sides while they are full. */
function chargedPipe(source: Readable, sink: Writable, memory: Reservation): void {
  const holding = new Holding(memory);
  source.on("pause", () => holding.set(sink.writableLength + httpLimits.pausedSourceBytes));
  source.on("resume", () => holding.set(0));
  source.pipe(sink);
}

/** Like `chargedPipe`. A client that does not read may also be dropped when others wait for memory. */
function pipeToClient(source: Readable, client: Writable, memory: Reservation): void {
  source.on("pause", () => memory.awaitClient(true));
  source.on("resume", () => memory.awaitClient(false));
  chargedPipe(source, client, memory);
}
