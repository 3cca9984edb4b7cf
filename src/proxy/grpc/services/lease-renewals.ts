import type { Clock, Reservation } from "../../../platform/base/index.ts";
import { type BidiCall, type ServerMethod, streaming } from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { type Caller, parseCaller } from "../cluster/credentials.ts";
import { proxyLimits } from "../limits.ts";
import { encoded } from "./forwarding.ts";
import type { MethodLog } from "./message-log.ts";

const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { LeaseKeepAliveRequest } = etcdserverpb;

interface RenewalDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
}

type Renewer = Caller & { readonly memory?: Reservation };

/** The renewals of one lease. */
interface Lease {
  /** When the last renewal began. */
  sentMs: number;
  running: Promise<Buffer> | undefined;
  /** The renewal after the one in flight. Requests that arrive meanwhile share it. */
  next: Promise<Buffer> | undefined;
}

/**
 * Renews leases for all clients with the same credentials together. Each response belongs to a renewal that began after
 * the request, so a lease that has been revoked is never reported as alive.
 */
export class LeaseRenewals {
  readonly #deps: RenewalDeps;
  readonly #leases = new Map<string, Lease>();

  constructor(deps: RenewalDeps) {
    this.#deps = deps;
  }

  /** Returns the encoded response. @throws {StatusError} */
  renew(leaseId: bigint, caller: Renewer): Promise<Buffer> {
    const id = `${leaseId} ${caller.requiresLeader} ${caller.key}`;
    const lease = this.#leases.get(id) ?? { sentMs: Number.NEGATIVE_INFINITY, running: undefined, next: undefined };
    this.#leases.set(id, lease);
    const begin = (): Promise<Buffer> => this.#begin(id, lease, { leaseId, caller });
    if (lease.next !== undefined) return lease.next;
    const isDue = this.#waitMs(lease) <= 0;
    if (isDue && lease.running === undefined) return begin();
    lease.next = this.#waitUntilDue(lease).then(begin);
    return lease.next;
  }

  #waitMs({ sentMs }: Lease): number {
    return sentMs + proxyLimits.renewalIntervalMs - this.#deps.clock.monotonicMs();
  }

  async #waitUntilDue(lease: Lease): Promise<void> {
    await lease.running?.catch(() => {});
    const waitMs = this.#waitMs(lease);
    if (waitMs <= 0) return;
    await new Promise<void>((resolve) => {
      this.#deps.clock.after(waitMs, resolve);
    });
  }

  #begin(
    id: string,
    lease: Lease,
    { leaseId, caller }: { readonly leaseId: bigint; readonly caller: Renewer },
  ): Promise<Buffer> {
    const { cluster, clock } = this.#deps;
    lease.sentMs = clock.monotonicMs();
    lease.next = undefined;
    const message = LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ id: leaseId }));
    // The stream with one request and one response looks like a unary call to the member.
    const running = cluster.forward(LeaseKeepAlive.path, message, caller);
    lease.running = running;
    const end = (): void => {
      lease.running = undefined;
      clock.after(proxyLimits.renewalIntervalMs, () => {
        const isIdle = lease.running === undefined && lease.next === undefined;
        if (isIdle && this.#leases.get(id) === lease) this.#leases.delete(id);
      });
    };
    running.then(end, end);
    return running;
  }
}

/** etcdserverpb.Lease/LeaseKeepAlive */
export function keepAliveMethod(renewals: LeaseRenewals, log?: MethodLog): ServerMethod {
  const shape = { path: LeaseKeepAlive.path, request: LeaseKeepAliveRequest, response: encoded };
  return streaming(shape, (call) => new KeepAliveStream(call, renewals, log));
}

/** Serves one LeaseKeepAlive stream of a client. */
class KeepAliveStream {
  readonly #call: BidiCall<etcdserverpb.LeaseKeepAliveRequest, Buffer>;
  #pending = 0;
  #isEnding = false;
  /** Whether the send queue is full because the client is not reading its responses. */
  #isFull = false;

  constructor(
    call: BidiCall<etcdserverpb.LeaseKeepAliveRequest, Buffer>,
    renewals: LeaseRenewals,
    log: MethodLog | undefined,
  ) {
    this.#call = call;
    const caller = { ...parseCaller(call.metadata), memory: call.memory };
    call.sendHead();
    call.onMessage(({ id }) => {
      log?.request(LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ id })));
      this.#pending += 1;
      call.memory.charge(proxyLimits.callBytes);
      if (!this.#hasRoom) call.pause();
      renewals.renew(id, caller).then(
        (response) => {
          log?.response(response);
          if (!call.send(response)) {
            this.#isFull = true;
            call.pause();
          }
          this.#settled();
        },
        (error: unknown) => call.fail(error),
      );
    });
    call.onDrain(() => {
      this.#isFull = false;
      this.#settled(0);
    });
    call.onEnd(() => {
      this.#isEnding = true;
      this.#settled(0);
    });
  }

  get #hasRoom(): boolean {
    const { renewalsPerStreamMin, renewalsPerStreamMax } = proxyLimits;
    return this.#pending < (this.#call.memory.isShort ? renewalsPerStreamMin : renewalsPerStreamMax);
  }

  #settled(count = 1): void {
    this.#pending -= count;
    this.#call.memory.shrink(count * proxyLimits.callBytes);
    if (!this.#isFull && this.#hasRoom) this.#call.resume();
    if (this.#isEnding && this.#pending === 0) this.#call.end();
  }
}
