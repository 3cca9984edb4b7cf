import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import type { Duplex } from "node:stream";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { withGrpcPrefix } from "../messages.ts";

const { LeaseGrantRequest, LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse } = etcdserverpb;
const { PutRequest, RangeRequest, RangeResponse, WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;

const catalogue = { key: Buffer.from("/services/"), rangeEnd: Buffer.from("/services0") };
const grpcPrefixBytes = 5;
/** As in the Go client. */
const reopenMs = 500;

/** Service discovery on one connection: it registers with a lease, lists the catalogue and watches it from there. */
export class Application {
  /** For each event, the time since the `performance.now()` in its value. */
  readonly delaysMs: number[] = [];
  renewals = 0;
  readonly #session: ClientHttp2Session;
  #lease = 0n;
  #revision = 0;
  #keepAlive: ClientHttp2Stream | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(socket: Duplex) {
    this.#session = connect("http://localhost", { createConnection: () => socket }).on("error", () => this.close());
  }

  async start({ ttlSeconds }: { readonly ttlSeconds: number }): Promise<void> {
    const grant = LeaseGrantRequest.encode(LeaseGrantRequest.create({ ttl: BigInt(ttlSeconds) }));
    this.#lease = LeaseGrantResponse.decode(await this.#call("Lease/LeaseGrant", grant)).id;
    await this.put(`/instances/${this.#lease}`, "up");
    this.#openKeepAlive();
    this.#timer = setInterval(() => this.renew(), (1_000 * ttlSeconds) / 3);
    const listed = await this.#call("KV/Range", RangeRequest.encode(RangeRequest.create(catalogue)));
    this.#revision = RangeResponse.decode(listed).header!.revision;
    this.#openWatch();
  }

  /** After `start`, the key gets the application's lease. */
  async put(key: string, value: string): Promise<void> {
    const request = PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), lease: this.#lease });
    await this.#call("KV/Put", PutRequest.encode(request));
  }

  renew(): void {
    const request = LeaseKeepAliveRequest.create({ id: this.#lease });
    if (this.#keepAlive?.writable) this.#keepAlive.write(withGrpcPrefix(LeaseKeepAliveRequest.encode(request)));
  }

  close(): void {
    clearInterval(this.#timer);
    this.#session.destroy();
  }

  #openKeepAlive(): void {
    this.#keepAlive = this.#open("Lease/LeaseKeepAlive", (message) => {
      if (LeaseKeepAliveResponse.decode(message).ttl > 0) this.renewals++;
    }).on("close", () => this.#reopen(() => this.#openKeepAlive()));
    this.renew();
  }

  #openWatch(): void {
    const createRequest = WatchCreateRequest.create({ ...catalogue, startRevision: BigInt(this.#revision + 1) });
    const stream = this.#open("Watch/Watch", (message) => {
      for (const { kv } of WatchResponse.decode(message).events) {
        this.#revision = Number(kv!.modRevision);
        this.delaysMs.push(performance.now() - Number(kv!.value.toString()));
      }
    }).on("close", () => this.#reopen(() => this.#openWatch()));
    stream.write(withGrpcPrefix(WatchRequest.encode(WatchRequest.create({ createRequest }))));
  }

  #reopen(open: () => void): void {
    setTimeout(() => this.#session.closed || this.#session.destroyed || open(), reopenMs).unref();
  }

  #call(method: string, request: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#open(method, resolve).on("close", () => reject(new Error(`${method} failed`)));
      stream.end(withGrpcPrefix(request));
    });
  }

  #open(method: string, onMessage: (message: Buffer) => void): ClientHttp2Stream {
    const headers = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
    const stream = this.#session.request({ ...headers, ":path": `/etcdserverpb.${method}` });
    let rest: Buffer = Buffer.alloc(0);
    stream.on("data", (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      while (rest.length >= grpcPrefixBytes) {
        const end = grpcPrefixBytes + rest.readUInt32BE(1);
        if (rest.length < end) return;
        onMessage(rest.subarray(grpcPrefixBytes, end));
        rest = rest.subarray(end);
      }
    });
    return stream.on("error", () => {}).on("end", () => stream.end());
  }
}
