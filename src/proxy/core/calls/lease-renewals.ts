// Each renewal is a call of its own to a member, so it fails over like a read.
import { type Clock, Queue, sleep, TransientMap } from "../../../platform/base/index.ts";
import { type BidiCall, type ServerCall, type ServiceMethod, streaming } from "../../../wire/grpc/index.ts";
import { type etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { streamLimits } from "../limits.ts";
import type { MemberPool } from "../members/member-pool.ts";
import { type Caller, formatIdentity } from "./caller.ts";
import { callMember } from "./member-call.ts";
import { encoded } from "./member-stream.ts";

const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
type Request = etcdserverpb.LeaseKeepAliveRequest;

interface RenewalDeps {
  readonly pool: MemberPool;
  /** The shortest time between two renewals of one lease, for all its clients together. */
  readonly intervalMs: number;
  identify(call: ServerCall): Caller;
  /** Returns further metadata, for a proxy that logs in for its clients. */
  readonly authorize?: (() => Promise<Caller["metadata"]>) | undefined;
}

/**
 * Lets the requests for one lease share a renewal. That renewal always begins after the request, so a lease that has
 * been revoked is never reported as alive.
 */
export class SharedRenewals {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  /** `done` resolves when the next renewal may begin. Requests that arrive until then share `next`. */
  readonly #leases = new TransientMap<string, { readonly done: Promise<unknown>; next?: Promise<Buffer> }>();

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  renew(key: string, send: () => Promise<Buffer>): Promise<Buffer> {
    const lease = this.#leases.get(key);
    if (lease === undefined) return this.#begin(key, send);
    lease.next ??= lease.done.then(() => this.#begin(key, send));
    return lease.next;
  }

  #begin(key: string, send: () => Promise<Buffer>): Promise<Buffer> {
    const response = send();
    const pause = this.#intervalMs > 0 && sleep(this.#clock, this.#intervalMs);
    const done = Promise.allSettled([response, pause]);
    this.#leases.delete(key);
    this.#leases.add(key, { done });
    void done.then(() => this.#leases.get(key)?.next === undefined && this.#leases.delete(key));
    return response;
  }
}

/** etcdserverpb.Lease/LeaseKeepAlive */
export function keepAliveMethod({ pool, intervalMs, identify, authorize }: RenewalDeps): ServiceMethod {
  const renewals = new SharedRenewals(pool.clock, intervalMs);
  return streaming({ ...LeaseKeepAlive, response: encoded }, (call) => {
    const { session, metadata: given } = identify(call);
    const { path, memory } = call;
    // During an election, a member rejects a new call that requires a leader, but keeps an open stream.
    const waiting = given.filter(([name]) => name !== "hasleader");
    const [givenIdentity, waitingIdentity] = [formatIdentity(given), formatIdentity(waiting)];
    let isEstablished = pool.fit.length > 0;
    serveRenewals(call, async (request) => {
      const [own, identity] = isEstablished ? [waiting, waitingIdentity] : [given, givenIdentity];
      const response = await renewals.renew(`${request.id} ${identity}`, async () => {
        const metadata = authorize === undefined ? own : [...own, ...(await authorize())];
        const message = LeaseKeepAlive.request.encode(request);
        return callMember(pool, { path, message, session, metadata, memory, isShared: true });
      });
      isEstablished = true;
      return response;
    });
  });
}

/** Responds in the order of the requests, as a member does. */
function serveRenewals(call: BidiCall<Request, Buffer>, renew: (request: Request) => Promise<Buffer>): void {
  const { memory } = call;
  const { callBytes, pendingRenewalsMin, pendingRenewalsMax } = streamLimits;
  const pending = new Queue<{ outcome?: Buffer | Error }>();
  let [isFull, isEnding] = [false, false];
  const hasRoom = (): boolean => !isFull && pending.length < (memory.isShort ? pendingRenewalsMin : pendingRenewalsMax);
  const respond = (): void => {
    while (pending.first?.outcome !== undefined) {
      const { outcome } = pending.shift()!;
      memory.shrink(callBytes);
      memory.release();
      if (Buffer.isBuffer(outcome)) isFull = !call.send(outcome);
      else call.fail(outcome);
    }
    if (isEnding && pending.length === 0) call.end();
    else if (hasRoom()) call.resume();
  };
  call.sendHead();
  call.onMessage((request) => {
    const slot: { outcome?: Buffer | Error } = {};
    const settle = (outcome: Buffer | Error): void => {
      slot.outcome = outcome;
      respond();
    };
    pending.push(slot);
    memory.retain();
    memory.charge(callBytes);
    if (!hasRoom()) call.pause();
    renew(request).then(settle, settle);
  });
  call.onDrain(() => {
    isFull = false;
    respond();
  });
  call.onEnd(() => {
    isEnding = true;
    respond();
  });
}
