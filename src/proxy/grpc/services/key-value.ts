// Key-value calls. Serializable reads may be served from the cache. Any change that the proxy sees invalidates the
// affected entries.

import type { Clock } from "../../../platform/base/index.ts";
import type { LargeMessage, ServerCall } from "../../../wire/grpc/index.ts";
import { etcdserverpb, type mvccpb, ProtobufError, services } from "../../../wire/protobuf/index.ts";
import type { Cluster, ForwardOptions } from "../cluster/cluster.ts";
import { readRevision } from "../cluster/latest-header.ts";
import { proxyLimits } from "../limits.ts";
import type { Forward, Pass } from "./forwarding.ts";
import { RangeCache } from "./range-cache.ts";

const { Range, Put, DeleteRange, Txn, Compact } = services["etcdserverpb.KV"];
const { Campaign, Proclaim, Resign } = services["v3electionpb.Election"];
const { RangeRequest } = etcdserverpb;
type TxnRequest = etcdserverpb.TxnRequest;

const none = Buffer.alloc(0);

interface KeyValueDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
  /** Serializable reads never go back to an earlier revision. */
  readonly isOrdered: boolean;
  readonly metrics: CacheMetrics;
}

interface KeyCall extends ForwardOptions {
  readonly path: string;
  readonly call: ServerCall;
  readonly wholeBytesMax: number;
}

interface CacheMetrics {
  hit(): void;
  missed(): void;
  holds(entries: number): void;
}

export class KeyValue {
  readonly #deps: KeyValueDeps;
  readonly #cache: RangeCache;
  /** Watches may run at another member than reads. A response from before their last event is not cached. */
  #eventRevision = 0;

  constructor(deps: KeyValueDeps) {
    this.#deps = deps;
    this.#cache = new RangeCache(deps.clock);
  }

  /** Invalidates the cache entries for the keys in these watch events. */
  onEvents(events: readonly mvccpb.Event[]): void {
    this.#eventRevision = events.at(-1)?.kv?.modRevision ?? 0;
    this.#cache.noteChange();
    if (this.#cache.size === 0) return;
    for (const { kv } of events) {
      if (kv !== undefined) this.#cache.changed({ key: kv.key, rangeEnd: none });
    }
  }

  readonly forward: Forward = (path, message, call) =>
    this.#serve(message, this.#buildCall(path, call, Number.POSITIVE_INFINITY)) as Promise<Buffer>;

  /** Streams large responses, unless ordering is enabled, which needs the revision of every response. */
  readonly pass: Pass = (path, message, call) =>
    this.#deps.isOrdered ? this.forward(path, message, call) : this.#serve(message, this.#buildCall(path, call, 0));

  #buildCall(path: string, call: ServerCall, wholeBytesMax: number): KeyCall {
    return { ...this.#deps.cluster.optionsFor(call), path, call, wholeBytesMax };
  }

  async #serve(message: Buffer, options: KeyCall): Promise<Buffer | LargeMessage> {
    const { path } = options;
    const send = () => this.#deps.cluster.pass(options.path, message, options);
    if (path === Range.path) return this.#range(message, options);
    if (!changing.has(path)) return send();
    this.#invalidate(path, message);
    try {
      return await send();
    } finally {
      this.#invalidate(path, message);
    }
  }

  async #range(message: Buffer, options: KeyCall): Promise<Buffer | LargeMessage> {
    const send = (wholeBytesMax = options.wholeBytesMax) =>
      this.#deps.cluster.pass(options.path, message, { ...options, wholeBytesMax });
    const request = tryDecode(message, RangeRequest.decode);
    if (request === undefined) return send();
    if (!request.serializable) return send();
    const id = this.#deps.cluster.isCacheable(options.call) ? message.toString("latin1") : undefined;
    const known = id === undefined ? undefined : this.#cache.get(id);
    const { metrics } = this.#deps;
    if (known !== undefined && !this.#isOutdated(known)) {
      metrics.hit();
      return known;
    }
    const { changes } = this.#cache;
    const cachedBytesMax = id === undefined || options.call.memory.isShort ? 0 : proxyLimits.cachedResponseBytesMax;
    const response = await send(Math.max(cachedBytesMax, options.wholeBytesMax));
    if (!Buffer.isBuffer(response)) {
      if (id !== undefined) metrics.missed();
      return response;
    }
    if (this.#isOutdated(response)) return this.#retryLinearizable(request, options);
    if (id !== undefined) {
      metrics.missed();
      if (readRevision(response) >= this.#eventRevision) this.#cache.add(id, { ...request, response, changes });
      metrics.holds(this.#cache.size);
    }
    return response;
  }

  /** Retries as a linearizable read, because the member is behind a revision that was already seen. */
  #retryLinearizable(request: etcdserverpb.RangeRequest, options: ForwardOptions): Promise<Buffer> {
    const message = RangeRequest.encode({ ...request, serializable: false });
    return this.#deps.cluster.forward(Range.path, message, options);
  }

  #isOutdated(response: Buffer): boolean {
    return this.#deps.isOrdered && readRevision(response) < this.#deps.cluster.latest.revision;
  }

  /**
   * Invalidates the entries that a write affects. It runs before and after the write, because a read may overlap it.
   */
  #invalidate(path: string, message: Buffer): void {
    this.#cache.noteChange();
    if (this.#cache.size === 0) return;
    const changed = changedBy(path, message);
    if (changed === "all") this.#cache.clear();
    else for (const keys of changed) this.#cache.changed(keys);
    this.#deps.metrics.holds(this.#cache.size);
  }
}

/** The methods that change keys, or change who may read them. */
const changing: ReadonlySet<string> = new Set(
  [
    Put,
    DeleteRange,
    Txn,
    Compact,
    services["etcdserverpb.Lease"].LeaseRevoke,
    ...Object.values(services["v3lockpb.Lock"]),
    Campaign,
    Proclaim,
    Resign,
    services["etcdserverpb.Auth"].AuthEnable,
    services["etcdserverpb.Auth"].AuthDisable,
  ].map(({ path }) => path),
);

/** The keys that a request may change. */
type Change = "all" | readonly { readonly key: Buffer; readonly rangeEnd: Buffer }[];

function changedBy(path: string, message: Buffer): Change {
  if (path === Put.path) {
    const put = tryDecode(message, Put.request.decode);
    return put === undefined ? "all" : [{ key: put.key, rangeEnd: none }];
  }
  if (path === DeleteRange.path) {
    const deletion = tryDecode(message, DeleteRange.request.decode);
    return deletion === undefined ? "all" : [deletion];
  }
  if (path !== Txn.path) return "all";
  const txn = tryDecode(message, Txn.request.decode);
  return txn === undefined ? "all" : changesIn(txn);
}

function changesIn({ success, failure }: TxnRequest): Exclude<Change, "all"> {
  return [...success, ...failure].flatMap(({ requestPut, requestDeleteRange, requestTxn }) => [
    ...(requestPut === undefined ? [] : [{ key: requestPut.key, rangeEnd: none }]),
    ...(requestDeleteRange === undefined ? [] : [requestDeleteRange]),
    ...(requestTxn === undefined ? [] : changesIn(requestTxn)),
  ]);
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
