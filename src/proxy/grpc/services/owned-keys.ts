// Implements the owner's side of --experimental-leasing-prefix; leased-keys.ts implements the writer's side. A proxy
// owns key k if it has created the ownership key <prefix>k with its lease. Nobody else writes k then, so the owner can
// serve reads locally. A writer puts REVOKE into <prefix>k, and waits until the owner deletes that key or its lease
// expires.

import { Namespace } from "../../../client/namespace/index.ts";
import {
  type Clock,
  copyUnpooled,
  errorMessage,
  etcdErrors,
  type Logger,
  type MonotonicMs,
} from "../../../platform/base/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { proxyLimits } from "../limits.ts";
import type { Forward } from "./forwarding.ts";

const { Range, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseKeepAlive, LeaseRevoke } = services["etcdserverpb.Lease"];
const { Compare, CompareResult, CompareTarget, DeleteRangeRequest, PutRequest } = etcdserverpb;
const { RangeRequest, RangeResponse, RequestOp, TxnRequest } = etcdserverpb;
const { LeaseGrantRequest, LeaseKeepAliveRequest, LeaseRevokeRequest } = etcdserverpb;
type RangeRequest = etcdserverpb.RangeRequest;
type KeyValue = mvccpb.KeyValue;
type Call = Parameters<Forward>[2];

/** Asks the owner of a key to release it. */
export const revocation: Buffer = Buffer.from("REVOKE");

const none = Buffer.alloc(0);
/** As a range end, this selects all keys from the start key on. */
const openEnd = Buffer.from([0]);
/** The proxy relies on its lease for half of the TTL after it has sent a successful renewal. */
const ownedMs = proxyLimits.ownerTtlSeconds * 500;
const renewalMs = proxyLimits.ownerTtlSeconds * 250;

interface OwnedKey {
  /** That of the acquisition. Its revision is the create revision of the ownership key. */
  readonly header: etcdserverpb.ResponseHeader;
  /** The cached read result; undefined if it is too large to cache. */
  readonly kvs: readonly KeyValue[] | undefined;
}

/** The proxy owns the keys it has acquired for as long as this lease lasts. */
interface Session {
  readonly leaseId: bigint;
  readonly ended: AbortController;
  /** Reads are served locally until this time, which is always before the lease can expire. */
  validUntilMs: MonotonicMs;
}

interface OwnedKeysDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly namespace: Namespace;
  readonly prefix: string;
  /** Called when a read is served locally. */
  readonly onHit: () => void;
}

/** Keys that this proxy owns: those that its clients read. A write releases the key. */
export class OwnedKeys {
  readonly #deps: OwnedKeysDeps;
  readonly #owners: Namespace;
  /** The prefix as a latin1 string, with one character per byte. */
  readonly #prefix: string;
  /** The owned keys, indexed by their latin1 strings, oldest first. */
  readonly #keys = new Map<string, OwnedKey>();
  /** Keys being acquired, and whether their release has already been requested. */
  readonly #acquiring = new Map<string, boolean>();
  /** When keys were released; the oldest first. */
  readonly #freedAtMs = new Map<string, MonotonicMs>();
  #session: Session | undefined;
  #isStopped = false;

  constructor(deps: OwnedKeysDeps) {
    this.#deps = deps;
    this.#owners = new Namespace(deps.prefix);
    this.#prefix = toId(Buffer.from(deps.prefix));
  }

  /** Starts acquiring keys as they are read, provided the cluster allows anonymous reads. Retries automatically. */
  async start(): Promise<void> {
    const { cluster, clock, logger } = this.#deps;
    const sentMs = clock.monotonicMs();
    try {
      await this.#checkAccess();
      const ttl = BigInt(proxyLimits.ownerTtlSeconds);
      const { id, header } = await cluster.call(LeaseGrant, LeaseGrantRequest.create({ ttl }));
      const session = {
        leaseId: id,
        ended: new AbortController(),
        validUntilMs: sentMs + ownedMs,
      };
      this.#session = session;
      void this.#listen(session, header!.revision + 1);
      if (this.#isStopped) await this.#end(session);
      else clock.after(renewalMs, () => void this.#renew(session));
    } catch (error) {
      logger.debug("cannot start key leasing; retrying", { error: String(error) });
      if (!this.#isStopped) clock.after(renewalMs, () => void this.start());
    }
  }

  /** Releases all keys, if the cluster can be reached in time. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.releaseAll();
  }

  /** Like `stop`, but acquiring starts again after a pause. */
  async releaseAll(): Promise<void> {
    if (this.#session !== undefined) await this.#end(this.#session);
  }

  /** Serves a read; undefined if it must go to a member. */
  async serveRead(request: RangeRequest, call: Call): Promise<Buffer | undefined> {
    const { clock, cluster } = this.#deps;
    const session = this.#session;
    if (session === undefined || clock.monotonicMs() >= session.validUntilMs) return undefined;
    if (!isPlain(request) || !cluster.isCacheable(call)) return undefined;
    const id = toId(request.key);
    const owned = this.#keys.get(id);
    if (owned !== undefined) {
      if (owned.kvs === undefined) return undefined;
      this.#deps.onHit();
      return encodeRangeResponse({ ...owned.header, revision: cluster.revision }, owned.kvs);
    }
    const isRejected = request.serializable || this.#acquiring.has(id) || this.#wasFreed(id);
    return isRejected ? undefined : this.#acquire(request.key, session, call);
  }

  /** Releases the owned keys in a range. Call this before writing to the range. */
  async releaseKeys({ key, rangeEnd }: Pick<RangeRequest, "key" | "rangeEnd">): Promise<void> {
    const first = toId(key);
    const isWithin = (id: string): boolean => id >= first && (rangeEnd.equals(openEnd) || id < toId(rangeEnd));
    const ids = rangeEnd.length === 0 ? [first] : [...this.#keys.keys()].filter(isWithin);
    await Promise.all(
      ids.map((id) => {
        const owned = this.#keys.get(id);
        return owned && this.#free(id, owned.header.revision);
      }),
    );
  }

  async #acquire(key: Buffer, session: Session, call: Call): Promise<Buffer | undefined> {
    const { cluster } = this.#deps;
    const id = toId(key);
    this.#acquiring.set(id, false);
    try {
      const request = Txn.request.encode(this.#acquireRequest(key, session));
      const response = await cluster.forward(Txn.path, request, cluster.optionsFor(call));
      const { header, responses, succeeded } = Txn.response.decode(response);
      const [read = [], owner = []] = responses.map(({ responseRange }) => responseRange?.kvs);
      const kvs = read.map((kv) => ({ ...kv, key }));
      if (succeeded) this.#own(id, { header: header!, kvs }, session);
      else this.#noteFreed(id);
      // An earlier attempt acquired the key, but its response was lost. Release the key, as it is not tracked here.
      if (owner[0]?.lease === session.leaseId) void this.#free(id, owner[0].createRevision);
      return encodeRangeResponse(header, kvs);
    } catch {
      // The caller falls back to a plain read, which can be retried on another member.
      return undefined;
    } finally {
      this.#acquiring.delete(id);
    }
  }

  /**
   * Acquires only existing keys without a lease: lock and election keys are created and deleted without revoking
   * ownership.
   */
  #acquireRequest(clientKey: Buffer, { leaseId: lease }: Session): etcdserverpb.TxnRequest {
    const place = this.#ownerKey(toId(clientKey));
    const key = this.#deps.namespace.key(clientKey);
    const read = RequestOp.create({ requestRange: RangeRequest.create({ key }) });
    const { GREATER: result } = CompareResult;
    return TxnRequest.create({
      compare: [
        isCreatedAt(place, 0),
        Compare.create({ key, target: CompareTarget.VERSION, result, version: 0n }),
        Compare.create({ key, target: CompareTarget.LEASE, lease: 0n }),
      ],
      success: [read, RequestOp.create({ requestPut: PutRequest.create({ key: place, lease }) })],
      failure: [read, RequestOp.create({ requestRange: RangeRequest.create({ key: place }) })],
    });
  }

  #own(
    id: string,
    { header, kvs }: { readonly header: etcdserverpb.ResponseHeader; readonly kvs: readonly KeyValue[] },
    session: Session,
  ): void {
    if (this.#acquiring.get(id) === true || this.#session !== session) return;
    const isShort = (kvs[0]?.value.length ?? 0) <= proxyLimits.ownedValueBytesMax;
    const copy = (kv: KeyValue): KeyValue => ({ ...kv, key: copyUnpooled(kv.key), value: copyUnpooled(kv.value) });
    this.#keys.set(id, { header, kvs: isShort ? kvs.map(copy) : undefined });
    if (this.#keys.size <= proxyLimits.ownedKeysMax) return;
    const [[oldest, owned] = [id, undefined]] = this.#keys;
    if (owned !== undefined) void this.#free(oldest, owned.header.revision);
  }

  /** Resolves when others may write the key. */
  async #free(id: string, revision: number): Promise<void> {
    const { cluster, clock } = this.#deps;
    this.#keys.delete(id);
    this.#noteFreed(id);
    if (this.#acquiring.has(id)) this.#acquiring.set(id, true);
    const key = this.#ownerKey(id);
    const requestDeleteRange = DeleteRangeRequest.create({ key });
    const request = TxnRequest.create({
      compare: [isCreatedAt(key, revision)],
      success: [RequestOp.create({ requestDeleteRange })],
    });
    const session = this.#session;
    while (session !== undefined && session === this.#session) {
      const isDone = await cluster.call(Txn, request).then(
        () => true,
        () => false,
      );
      if (isDone) return;
      await new Promise<void>((resolve) => {
        clock.after(proxyLimits.registerPauseMs, resolve);
      });
    }
  }

  /** Releases keys that others want to write. */
  async #listen(session: Session, startRevision: number): Promise<void> {
    const { cluster, logger, namespace } = this.#deps;
    const range = namespace.watched(this.#owners.watched({ key: none, rangeEnd: openEnd }));
    const filters = [etcdserverpb.FilterType.NODELETE];
    const request = etcdserverpb.WatchCreateRequest.create({ ...range, filters, startRevision: BigInt(startRevision) });
    const { signal } = session.ended;
    const error = await cluster.watch(request, signal, ({ events, canceled }) => {
      if (canceled) void this.#end(session);
      for (const { kv } of events) {
        if (kv?.lease !== session.leaseId || !kv.value.equals(revocation)) continue;
        void this.#free(toId(this.#owners.shown(namespace.shown(kv.key))), kv.createRevision);
      }
    });
    if (!signal.aborted) logger.warn("ownership watch failed; releasing all owned keys", { error: String(error) });
    await this.#end(session);
  }

  async #renew(session: Session): Promise<void> {
    if (this.#session !== session) return;
    const { cluster, clock } = this.#deps;
    const sentMs = clock.monotonicMs();
    try {
      await this.#checkAccess();
      const request = LeaseKeepAliveRequest.create({ id: session.leaseId });
      const { ttl } = await cluster.call(LeaseKeepAlive, request, { timeoutMs: ownedMs });
      if (ttl > 0n) session.validUntilMs = sentMs + ownedMs;
      else await this.#end(session);
    } catch (error) {
      const needsLogin = errorMessage(error) === etcdErrors.UserEmpty.message;
      if (needsLogin || clock.monotonicMs() >= session.validUntilMs) await this.#end(session);
    }
    clock.after(renewalMs, () => void this.#renew(session));
  }

  async #end(session: Session): Promise<void> {
    if (this.#session !== session) return;
    const { cluster, clock } = this.#deps;
    this.#session = undefined;
    this.#keys.clear();
    session.ended.abort();
    const request = LeaseRevokeRequest.create({ id: session.leaseId });
    const options = { timeoutMs: this.#isStopped ? proxyLimits.stopGraceMs : ownedMs };
    await cluster.call(LeaseRevoke, request, options).catch(() => {});
    if (!this.#isStopped) clock.after(renewalMs, () => void this.start());
  }

  /** @throws {StatusError} once authentication is enabled: only members know what each user may read */
  async #checkAccess(): Promise<void> {
    const request = RangeRequest.create({ key: this.#ownerKey(""), countOnly: true });
    await this.#deps.cluster.call(Range, request, { timeoutMs: ownedMs });
  }

  /** Returns the ownership key, <prefix><key>, within the namespace. */
  #ownerKey(id: string): Buffer {
    return this.#deps.namespace.key(Buffer.from(`${this.#prefix}${id}`, "latin1"));
  }

  #noteFreed(id: string): void {
    const nowMs = this.#deps.clock.monotonicMs();
    this.#freedAtMs.delete(id);
    this.#freedAtMs.set(id, nowMs);
    for (const [other, atMs] of this.#freedAtMs) {
      if (nowMs - atMs < proxyLimits.freedKeyMs) return;
      this.#freedAtMs.delete(other);
    }
  }

  #wasFreed(id: string): boolean {
    const atMs = this.#freedAtMs.get(id) ?? Number.NEGATIVE_INFINITY;
    return this.#deps.clock.monotonicMs() - atMs < proxyLimits.freedKeyMs;
  }
}

function toId(key: Buffer): string {
  return key.toString("latin1");
}

/** Whether the request reads the current value of a single key. */
function isPlain(request: RangeRequest): boolean {
  const { key, serializable, limit } = request;
  const plain = RangeRequest.encode(RangeRequest.create({ key, serializable, limit }));
  return RangeRequest.encode(request).equals(plain);
}

function isCreatedAt(key: Buffer, revision: number): etcdserverpb.Compare {
  const facts = { target: CompareTarget.CREATE, result: CompareResult.EQUAL };
  return Compare.create({ ...facts, key, createRevision: BigInt(revision) });
}

function encodeRangeResponse(header: etcdserverpb.ResponseHeader | undefined, kvs: readonly KeyValue[]): Buffer {
  const response = { header, kvs: [...kvs], count: kvs.length };
  return RangeResponse.encode(RangeResponse.create(response));
}
