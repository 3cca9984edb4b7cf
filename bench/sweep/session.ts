import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { prefixEnd } from "../../src/platform/base/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../src/wire/protobuf/index.ts";
import { EtcdClient } from "../../test/support/etcd-client.ts";
import { options } from "../options.ts";
import type { ServerKind } from "../servers.ts";

const { PutRequest, RangeRequest, RequestOp, WatchCreateRequest, WatchRequest } = etcdserverpb;
const KV = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

export const patternTimeoutMs: number = 20_000 * Math.max(1, options.scale);
export const directories = 500;
export const value: Buffer = randomBytes(200);

/** Spreads the numbers over the directories, in an order that is not that of the keys. */
export function formatKey(prefix: string, n: number): Buffer {
  return Buffer.from(`${formatDirectory(prefix, n)}${(Math.imul(n, 2654435761) >>> 0).toString(16)}`);
}

export function formatDirectory(prefix: string, n: number): string {
  return `${prefix}${`${n % directories}`.padStart(3, "0")}/`;
}

export function toRange(prefix: string): { key: Buffer; rangeEnd: Buffer } {
  return { key: Buffer.from(prefix), rangeEnd: prefixEnd(Buffer.from(prefix)) };
}

export interface Subject {
  readonly title: string;
  readonly kind: ServerKind;
  /** The path of `etcd`. Its tools are beside it. */
  readonly program: string;
}

interface SessionOptions {
  readonly subject: Subject;
  readonly port: number;
  readonly keys: number;
  /** The token of a user who is not root, and that of root. They are empty without authentication. */
  readonly metadata: Readonly<Record<"user" | "root", Readonly<Record<string, string>>>>;
  /** Reads the clock whose difference is the pattern's cost. */
  readMs(): number;
}

/** One pattern's connection. Its calls share a deadline. */
export class Session implements Disposable {
  /** The number of keys that the patterns share. Key n has revision n + 2, roughly. */
  readonly keys: number;
  readonly subject: Subject;
  readonly endpoint: string;
  readonly metadata: SessionOptions["metadata"];
  readonly #client: EtcdClient;
  readonly #readMs: () => number;
  #startMs: number;
  readonly #deadlineMs = performance.now() + patternTimeoutMs;

  constructor({ subject, port, keys, metadata, readMs }: SessionOptions) {
    this.keys = keys;
    this.subject = subject;
    this.endpoint = `127.0.0.1:${port}`;
    this.metadata = metadata;
    this.#client = new EtcdClient(this.endpoint);
    this.#readMs = readMs;
    this.#startMs = readMs();
  }

  get hasUsers(): boolean {
    return this.metadata.root.token !== undefined;
  }

  get costMs(): number {
    return this.#readMs() - this.#startMs;
  }

  /** Excludes the work so far from the cost. */
  endSetup(): void {
    this.#startMs = this.#readMs();
  }

  get leftMs(): number {
    return this.#deadlineMs - performance.now();
  }

  call<Request, Response>(method: MethodDescriptor<Request, Response>, fields: Partial<Request>): Promise<Response> {
    const metadata = this.metadata[method.path.includes("Maintenance") ? "root" : "user"];
    return this.#client.request(method, method.request.create(fields), { metadata, withinMs: this.leftMs });
  }

  /** Reads a range, perhaps inside a transaction that writes. Returns the number of key-values. */
  async read(fields: Partial<etcdserverpb.RangeRequest>, { writes = false } = {}): Promise<number> {
    if (!writes) return (await this.call(KV.Range, fields)).kvs.length;
    const success = [
      RequestOp.create({ requestRange: RangeRequest.create(fields) }),
      RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from("bench/written") }) }),
    ];
    return (await this.call(KV.Txn, { success })).responses[0]!.responseRange!.kvs.length;
  }

  /** Writes as many keys as the patterns share, in transactions. Returns their number. */
  async fill(prefix: string, lease = 0n): Promise<number> {
    for (let first = 0; first < this.keys; first += 100) {
      const success = Array.from({ length: 100 }, (_, n) =>
        RequestOp.create({ requestPut: PutRequest.create({ key: formatKey(prefix, first + n), value, lease }) }),
      );
      await this.call(KV.Txn, { success });
    }
    return this.keys;
  }

  /** Creates the watches on one stream, and waits for this many events. Returns their number. */
  async watch(watches: readonly Partial<etcdserverpb.WatchCreateRequest>[], events: number): Promise<number> {
    const stream = this.#client.stream(Watch, { metadata: this.metadata.user, withinMs: this.leftMs });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let received = 0;
    stream.on("error", reject);
    stream.on("data", (response: etcdserverpb.WatchResponse) => {
      received += response.events.length;
      if (received >= events || response.canceled) resolve();
    });
    for (const fields of watches)
      stream.write(WatchRequest.create({ createRequest: WatchCreateRequest.create(fields) }));
    await promise.finally(() => stream.cancel());
    assert.equal(received, events);
    return events;
  }

  [Symbol.dispose](): void {
    this.#client.close();
  }
}
