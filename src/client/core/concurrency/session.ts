import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { CallOptions } from "../../light/index.ts";
import type { Client } from "../client.ts";

const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
const { LeaseGrantRequest, LeaseRevokeRequest } = etcdserverpb;

export const defaultTtlSeconds = 60;

interface SessionOptions {
  /**
   * The TTL of the session's lease, in seconds.
   * @default 60, also for less than 1 (etcd: concurrency.WithTTL)
   */
  readonly ttlSeconds?: number;
  /** An existing lease. @default a new one */
  readonly leaseId?: bigint;
  /**
   * Cancels opening. An open session continues until it is orphaned or closed: its holder may have work to finish
   * first.
   */
  readonly signal?: AbortSignal | undefined;
  /** The timeout for opening the session. @default none: it waits through any outage */
  readonly timeoutMs?: number | undefined;
}

/** A lease that is kept alive: keys attached to it exist as long as their holder does. */
export interface Session {
  readonly client: Client;
  readonly leaseId: bigint;
  /** The TTL that the server granted. For an existing lease, it is the TTL from the options or the default. */
  readonly ttlSeconds: number;
  /** Aborts when the lease is gone, or no longer kept alive. Never later than the lease expires on the server. */
  readonly lost: AbortSignal;
  /** How long the lease lives at least. It is 0 even before `lost` aborts, if the process was not running. */
  leftMs(): number;
  /** Stops keeping the lease alive; attached keys stay until it expires. */
  orphan(): Promise<void>;
  /**
   * Revokes the lease, which deletes all attached keys.
   * @default timeoutMs: as long as the lease lives
   * @throws {ClientError}
   */
  close(options?: Pick<CallOptions, "timeoutMs">): Promise<void>;
}

/** @throws {ClientError} */
export async function openSession(client: Client, options: SessionOptions = {}): Promise<Session> {
  const { signal, timeoutMs, ttlSeconds: wantedSeconds = 0 } = options;
  const wanted = { leaseId: options.leaseId, ttlSeconds: wantedSeconds > 0 ? wantedSeconds : defaultTtlSeconds };
  const { endsMs, leaseId, ttlSeconds } = await obtainLease(client, wanted, {
    signal,
    timeoutMs,
    outlastsOutages: !Number.isFinite(timeoutMs),
  });
  const lost = new AbortController();
  const stopped = new AbortController();
  const kept = runKeepAlive(client, leaseId, { endsMs, signal: stopped.signal }).finally(() => lost.abort());
  const orphan = () => {
    stopped.abort();
    return kept;
  };
  return {
    client,
    leaseId,
    ttlSeconds,
    lost: lost.signal,
    leftMs: () => client.leaseLeftMs(leaseId),
    orphan,
    // The default timeout is the TTL, because after that the lease has expired anyway.
    async close({ timeoutMs = ttlSeconds * 1_000 } = {}) {
      await orphan();
      await client.unary(LeaseRevoke, LeaseRevokeRequest.create({ id: leaseId }), { timeoutMs });
    },
  };
}

interface KnownLease {
  readonly leaseId: bigint;
  readonly ttlSeconds: number;
  /** When it expires unless it is renewed, on the client's clock; undefined for an existing lease. */
  readonly endsMs: number | undefined;
}

/** The existing lease, or a new one. */
async function obtainLease(
  client: Client,
  { leaseId, ttlSeconds }: { leaseId: bigint | undefined; ttlSeconds: number },
  options: CallOptions,
): Promise<KnownLease> {
  if (leaseId !== undefined) return { leaseId, ttlSeconds, endsMs: undefined };
  const sentMs = client.monotonicMs();
  const request = LeaseGrantRequest.create({ ttl: BigInt(ttlSeconds) });
  const granted = await client.unary(LeaseGrant, request, options);
  const grantedSeconds = Number(granted.ttl);
  return { leaseId: granted.id, ttlSeconds: grantedSeconds, endsMs: sentMs + grantedSeconds * 1_000 };
}

/** Runs until the lease is gone for any reason; `lost` informs the session's holder. */
async function runKeepAlive(
  client: Client,
  leaseId: bigint,
  options: { readonly endsMs: number | undefined; readonly signal: AbortSignal },
): Promise<void> {
  const responses = client.keepAlive(leaseId, options);
  let isOver = false;
  while (!isOver)
    isOver = await responses.next().then(
      ({ done }) => done === true,
      () => true,
    );
}
