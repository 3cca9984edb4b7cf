// Unary calls. Serializable reads may be served from the cache, but only at the latest revision that any client has
// seen, so that reads never go back.

import type { Clock } from "../../../platform/base/index.ts";
import type { LargeMessage, ServerCall } from "../../../wire/grpc/index.ts";
import { ProtobufError, services } from "../../../wire/protobuf/index.ts";
import { readRevision } from "../../core/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { proxyLimits } from "../limits.ts";
import type { Forward, Pass } from "./forwarding.ts";
import { RangeCache } from "./range-cache.ts";

const { Range, Compact } = services["etcdserverpb.KV"];
const { AuthEnable, AuthDisable } = services["etcdserverpb.Auth"];

/** These change the results of reads without a new revision. */
const invalidating: ReadonlySet<string> = new Set([Compact.path, AuthEnable.path, AuthDisable.path]);

interface KeyValueDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly metrics: {
    hit(): void;
    missed(): void;
    holds(entries: number): void;
  };
}

export class KeyValue {
  readonly #deps: KeyValueDeps;
  #cache: RangeCache | undefined;
  /** Counts the ends of invalidating calls. A response that was in flight during one is not cached. */
  #invalidations = 0;

  constructor(deps: KeyValueDeps) {
    this.#deps = deps;
  }

  readonly forward: Forward = (path, message, call) =>
    this.#serve(message, { path, call, wholeBytesMax: Number.POSITIVE_INFINITY }) as Promise<Buffer>;

  readonly pass: Pass = (path, message, call) => this.#serve(message, { path, call, wholeBytesMax: 0 });

  async #serve(
    message: Buffer,
    { path, call, wholeBytesMax }: { readonly path: string; readonly call: ServerCall; readonly wholeBytesMax: number },
  ): Promise<Buffer | LargeMessage> {
    const { cluster, metrics } = this.#deps;
    const send = (bytesMax: number): Promise<Buffer | LargeMessage> =>
      cluster.pass(path, message, { ...cluster.optionsFor(call), wholeBytesMax: bytesMax });
    if (invalidating.has(path)) return send(wholeBytesMax).finally(() => this.#invalidate());
    const isCacheable = path === Range.path && cluster.isCacheable(call);
    if (!isCacheable || tryDecode(message, Range.request.decode)?.serializable !== true) return send(wholeBytesMax);
    const id = message.toString("latin1");
    const known = this.#findCache().get(id);
    if (known !== undefined) {
      metrics.hit();
      return known;
    }
    const invalidations = this.#invalidations;
    const response = await send(Math.max(wholeBytesMax, proxyLimits.cachedResponseBytesMax));
    const cache = this.#findCache();
    if (Buffer.isBuffer(response) && readRevision(response) === cache.revision && invalidations === this.#invalidations)
      cache.add(id, response);
    metrics.missed();
    metrics.holds(cache.size);
    return response;
  }

  #findCache(): RangeCache {
    const { clock, cluster } = this.#deps;
    if (this.#cache?.revision !== cluster.revision) this.#cache = new RangeCache(clock, cluster.revision);
    return this.#cache;
  }

  #invalidate(): void {
    this.#invalidations++;
    this.#cache = undefined;
    this.#deps.metrics.holds(0);
  }
}

/** Returns undefined for a malformed message. The proxy forwards it, so that the client gets the error of a member. */
export function tryDecode<Message>(bytes: Buffer, decode: (bytes: Buffer) => Message): Message | undefined {
  try {
    return decode(bytes);
  } catch (error) {
    if (error instanceof ProtobufError) return undefined;
    throw error;
  }
}
