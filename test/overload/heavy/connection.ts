// A connection of a heavy client. Responses are discarded without decoding, so that the load is on the server.
import { Agent, request as httpRequest } from "node:http";
import { type ClientHttp2Session, connect as connectHttp2, type OutgoingHttpHeaders } from "node:http2";
import { connect, type Socket } from "node:net";
import { Duplex, type Readable } from "node:stream";
import { connect as connectTls, type SecureContext } from "node:tls";
import { WebSocket } from "ws";
import type { MethodDescriptor } from "../../../src/wire/protobuf/index.ts";
import { framed } from "../../support/raw-grpc.ts";

/** Methods without a path in the gateway use gRPC. */
export type Protocol = "grpc" | "json" | "json-http2" | "websocket";
/** "stalled" stops at the stream's window, "deaf" has a huge window and stops reading the socket. */
export type Reader = "fast" | "slow" | "stalled" | "deaf" | "cancels";

export interface Route {
  readonly url: string;
  readonly secureContext: SecureContext;
  readonly protocol: Protocol;
  readonly reader: Reader;
  readonly metadata: Readonly<Record<string, string>>;
}

const gatewayPaths: Readonly<Record<string, string>> = {
  Range: "kv/range",
  Put: "kv/put",
  DeleteRange: "kv/deleterange",
  Txn: "kv/txn",
  Compact: "kv/compaction",
  Watch: "watch",
  LeaseGrant: "lease/grant",
  LeaseKeepAlive: "lease/keepalive",
  LeaseTimeToLive: "lease/timetolive",
  LeaseLeases: "lease/leases",
  Snapshot: "maintenance/snapshot",
  Status: "maintenance/status",
  Authenticate: "auth/authenticate",
  Lock: "lock/lock",
};

function toJson(value: unknown): unknown {
  if (Buffer.isBuffer(value)) return value.toString("base64");
  if (Array.isArray(value)) return value.map(toJson);
  if (typeof value !== "object") return typeof value === "bigint" ? String(value) : value;
  const nameOf = (name: string): string =>
    /^(id|ttl)$/.test(name) ? name.toUpperCase() : name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(value!).map(([name, field]) => [nameOf(name), toJson(field)]));
}

/** Requests that are sent repeatedly are encoded once. */
const encoded = { grpc: new WeakMap<object, Buffer>(), json: new WeakMap<object, Buffer>() };

function encode<Request>(method: MethodDescriptor<Request, unknown>, request: Request, isJson: boolean): Buffer {
  const cache = isJson ? encoded.json : encoded.grpc;
  const bytes =
    cache.get(request as object) ??
    (isJson ? Buffer.from(`${JSON.stringify(toJson(request))}\n`) : framed(method.request.encode(request)));
  cache.set(request as object, bytes);
  return bytes;
}

export class Connection {
  readonly #route: Route;
  readonly #agent = new Agent({ keepAlive: true });
  #session: ClientHttp2Session | undefined;

  constructor(route: Route) {
    this.#route = route;
    this.#agent.createConnection = () => this.dial("http/1.1");
  }

  dial(alpn: "h2" | "http/1.1"): Socket {
    const { protocol, hostname: host, port } = new URL(this.#route.url);
    const { secureContext } = this.#route;
    const place = { host, port: Number(port), noDelay: true };
    const socket =
      protocol === "https:" ? connectTls({ ...place, secureContext, ALPNProtocols: [alpn] }) : connect(place);
    return socket.on("error", () => {});
  }

  /** Resolves when the call has ended, with whether it succeeded. */
  call<Request>(method: MethodDescriptor<Request, unknown>, fields: Partial<Request> = {}): Promise<boolean> {
    return this.stream(method, ["unknown" in fields ? (fields as Request) : method.request.create(fields)]);
  }

  /** Like `call`, with any number of requests. Watches and renewals keep their request stream open. */
  stream<Request>(method: MethodDescriptor<Request, unknown>, requests: readonly Request[]): Promise<boolean> {
    const { protocol, metadata } = this.#route;
    const isOpen = method.name === "Watch" || method.name === "LeaseKeepAlive";
    const isJson = protocol !== "grpc" && method.name in gatewayPaths;
    const messages = requests.map((request) => encode(method, request, isJson));
    const body = messages.length === 1 ? messages[0]! : Buffer.concat(messages);
    if (!isJson) return this.http2(this.grpcHeaders(method.path), { body, isOpen });
    const path = `/v3/${gatewayPaths[method.name]}`;
    const headers = metadata.token === undefined ? {} : { authorization: metadata.token };
    if (protocol === "json-http2")
      return this.http2({ ":method": "POST", ":path": path, ...headers }, { body, isOpen });
    if (protocol === "websocket" && isOpen) return this.#websocket(path, messages);
    return this.http1(`POST ${path}`, { body, headers });
  }

  grpcHeaders(path: string): OutgoingHttpHeaders {
    const grpc = { "content-type": "application/grpc", te: "trailers" };
    return { ":method": "POST", ":path": path, ...grpc, ...this.#route.metadata };
  }

  http2(headers: OutgoingHttpHeaders, { body, isOpen = false }: { body: Buffer; isOpen?: boolean }): Promise<boolean> {
    const stream = this.#connected().request(headers, { endStream: false });
    let isOk = false;
    stream.on("error", () => {});
    stream.on("response", (head) => (isOk = head[":status"] === 200 && (head["grpc-status"] ?? "0") === "0"));
    stream.on("trailers", (trailers) => (isOk = (trailers["grpc-status"] ?? "0") === "0"));
    // The server has ended the call, perhaps before the request.
    stream.on("end", () => stream.destroy());
    if (isOpen) stream.write(body);
    else stream.end(body);
    if (this.#route.reader === "deaf") stream.resume();
    else this.#read(stream);
    return new Promise((resolve) => stream.on("close", () => resolve(isOk && !stream.rstCode)));
  }

  /** @param line - the method and the path */
  http1(line: string, { body, headers = {} }: { body?: Buffer; headers?: OutgoingHttpHeaders } = {}): Promise<boolean> {
    const [method, path] = line.split(" ");
    const { hostname: host, port } = new URL(this.#route.url);
    const request = httpRequest({ host, port, method, path, headers, agent: this.#agent });
    let isOk = false;
    request.on("error", () => {}).end(body);
    request.on("response", (response) => {
      isOk = response.statusCode! < 300;
      this.#read(response.on("error", () => (isOk = false)));
    });
    return new Promise((resolve) => request.on("close", () => resolve(isOk)));
  }

  #websocket(path: string, messages: readonly Buffer[]): Promise<boolean> {
    const { url, reader, metadata } = this.#route;
    const headers = metadata.token === undefined ? {} : { "grpc-metadata-token": metadata.token };
    const socket = new WebSocket(`${url}${path}`, {
      createConnection: () => this.dial("http/1.1"),
      headers,
      maxPayload: 0,
      skipUTF8Validation: true,
    });
    socket.on("error", () => {});
    socket.on("open", () => {
      for (const message of messages) socket.send(message, { binary: false });
      if (reader === "stalled" || reader === "deaf") socket.pause();
    });
    socket.on("message", () => {
      if (reader === "cancels") setTimeout(() => socket.terminate(), 200);
      if (reader !== "slow" || socket.isPaused) return;
      socket.pause();
      setTimeout(() => socket.resume(), 200);
    });
    return new Promise((resolve) => socket.on("close", (code) => resolve(code === 1000)));
  }

  #read(response: Readable): void {
    const { reader } = this.#route;
    if (reader === "fast") response.resume();
    if (reader === "cancels") response.once("data", () => setTimeout(() => response.pause().destroy(), 100));
    if (reader !== "slow") return;
    response.on("data", () => {
      response.pause();
      setTimeout(() => response.resume(), 50);
    });
  }

  #connected(): ClientHttp2Session {
    if (this.#session !== undefined && !this.#session.closed && !this.#session.destroyed) return this.#session;
    const { url, reader } = this.#route;
    const hasLargeWindow = reader === "fast" || reader === "deaf";
    const session = connectHttp2(url, {
      createConnection: () => (reader === "deaf" ? stopReadingSoon(this.dial("h2")) : this.dial("h2")),
      maxSessionMemory: 4_000,
      peerMaxConcurrentStreams: 100_000,
      settings: hasLargeWindow ? { initialWindowSize: 2 ** 28 } : {},
    });
    session.on("error", () => {});
    session.on("connect", () => session.destroyed || session.setLocalWindowSize(2 ** 30));
    this.#session = session;
    return session;
  }
}

/** Node's HTTP/2 reads a real socket whatever the application does. */
function stopReadingSoon(socket: Socket): Duplex {
  const wrapper = new Duplex({
    read() {},
    write: (chunk, _encoding, done) => void socket.write(chunk, done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on("data", (chunk) => wrapper.push(chunk)).on("close", () => wrapper.destroy());
  setTimeout(() => socket.pause(), 500);
  return wrapper;
}
