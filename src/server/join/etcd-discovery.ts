// Discovery at an etcd cluster (etcd 3.6: "v3 discovery"). Keys, for a token t:
//
//   /_etcd/registry/t/_config/size        3
//   /_etcd/registry/t/members/<hex id>    m1=http://10.0.0.1:2380
import { Client } from "../../client/core/index.ts";
import { ClientError, type ClientOptions, TlsFileError } from "../../client/light/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import {
  type DiscoveryService,
  type Registration,
  type Registrations,
  TransientDiscoveryError,
} from "./discover-cluster.ts";

const { Range, Put } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { PutRequest, RangeRequest, WatchRequest, WatchCreateRequest } = etcdserverpb;

interface EtcdDiscoveryOptions extends ClientOptions {
  readonly token: string;
  readonly requestTimeoutMs: number;
}

/** @throws {BootstrapError} for endpoints that cannot be used */
export function openEtcdDiscovery(options: EtcdDiscoveryOptions): DiscoveryService {
  try {
    // Discovery itself decides how often it retries.
    const client = new Client({ ...options, whenUnreachable: "fail", attemptsMax: 1 });
    return new EtcdDiscovery(client, options);
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof TlsFileError)) throw error;
    throw new BootstrapError(`Cannot discover the cluster: ${error.message}`);
  }
}

class EtcdDiscovery implements DiscoveryService {
  readonly name: string;
  readonly token: string;
  readonly #client: Client;
  readonly #call: { readonly timeoutMs: number };
  readonly #prefix: string;

  constructor(client: Client, { endpoints, token, requestTimeoutMs }: EtcdDiscoveryOptions) {
    this.#client = client;
    this.#call = { timeoutMs: requestTimeoutMs };
    this.#prefix = `/_etcd/registry/${token}/`;
    this.name = `${this.#prefix} at ${endpoints.join(",")}`;
    this.token = token;
  }

  async size(): Promise<string | undefined> {
    const key = Buffer.from(`${this.#prefix}_config/size`);
    const { kvs } = await mapClientErrors(this.#client.unary(Range, RangeRequest.create({ key }), this.#call));
    return kvs[0]?.value.toString();
  }

  async registrations(): Promise<Registrations> {
    const { kvs, header } = await mapClientErrors(
      this.#client.unary(Range, RangeRequest.create(this.#members()), this.#call),
    );
    const prefixLength = this.#members().key.length;
    const members = kvs.map(
      ({ key, value, createRevision }): Registration => ({
        id: key.toString("utf8", prefixLength).trim(),
        value: value.toString().trim(),
        order: createRevision,
      }),
    );
    return { members, position: header?.revision ?? 0 };
  }

  async register(id: string, value: string): Promise<void> {
    const key = Buffer.from(`${this.#prefix}members/${id}`);
    const request = PutRequest.create({ key, value: Buffer.from(value) });
    await mapClientErrors(this.#client.unary(Put, request, this.#call));
  }

  async changed(position: number): Promise<void> {
    const stream = await mapClientErrors(this.#client.stream(Watch));
    const createRequest = WatchCreateRequest.create({ ...this.#members(), startRevision: BigInt(position + 1) });
    stream.send(WatchRequest.create({ createRequest }));
    const responses = stream.responses();
    try {
      for (;;) {
        const next = await mapClientErrors(responses.next());
        // A watch that ended, or skipped compacted history, may have missed changes: the members must be read again.
        if (next.done === true || next.value.canceled || next.value.events.length > 0) return;
      }
    } finally {
      stream.cancel();
    }
  }

  close(): void {
    this.#client.close();
  }

  /** All keys with the members' prefix. The range ends at the character after the final slash. */
  #members(): { readonly key: Buffer; readonly rangeEnd: Buffer } {
    const prefix = `${this.#prefix}members`;
    return { key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) };
  }
}

/** Converts client errors to transient or fatal discovery errors. */
async function mapClientErrors<T>(call: Promise<T>): Promise<T> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.isTransient) throw new TransientDiscoveryError(error.message, { cause: error });
    throw new BootstrapError(
      `Cannot discover the cluster: ${error.endpoint ?? "the service"} returned: ${error.message}`,
    );
  }
}
