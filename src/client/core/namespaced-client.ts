import type { etcdserverpb, MethodDescriptor, mvccpb } from "../../wire/protobuf/index.ts";
import type { CallOptions, ClientOptions } from "../light/index.ts";
import { type Conversion, conversionsTo, Namespace } from "../namespace/index.ts";
import { Client } from "./client.ts";
import type { WatchOptions } from "./watch/watch-options.ts";

/** A client whose unary calls and watches see only the keys below a prefix. Locks and elections are built on those. */
export class NamespacedClient extends Client {
  readonly #namespace: Namespace;
  readonly #conversions: ReadonlyMap<string, Conversion>;

  constructor(options: ClientOptions, prefix: Uint8Array) {
    super(options);
    this.#namespace = new Namespace(prefix);
    this.#conversions = conversionsTo(this.#namespace);
  }

  override async unary<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options?: CallOptions,
  ): Promise<Response> {
    const conversion = this.#conversions.get(method.path);
    if (conversion === undefined) return super.unary(method, request, options);
    return conversion.toClient(await super.unary(method, conversion.toCluster(request), options));
  }

  override watch(options: WatchOptions): AsyncGenerator<etcdserverpb.WatchResponse> {
    const { key, rangeEnd = Buffer.alloc(0) } = options;
    return this.#stripPrefix(super.watch({ ...options, ...this.#namespace.watched({ key, rangeEnd }) }));
  }

  async *#stripPrefix(
    responses: AsyncIterable<etcdserverpb.WatchResponse>,
  ): AsyncGenerator<etcdserverpb.WatchResponse> {
    const strip = (kv: mvccpb.KeyValue | undefined) => kv && { ...kv, key: this.#namespace.shown(kv.key) };
    for await (const response of responses) {
      const events = response.events.map((event) => ({ ...event, kv: strip(event.kv), prevKv: strip(event.prevKv) }));
      yield { ...response, events };
    }
  }
}
