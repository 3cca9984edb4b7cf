// Lease.LeaseKeepAlive. A client renews all its leases on one stream, and each renewal takes a round trip to a quorum.
// One at a time, a hundred of them would take longer than their TTL on an overloaded member. So they overlap, and only
// their responses keep the order of the requests.
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { extraRenewalsMax } from "./limits.ts";
import { type Caller, type Exchange, type Method, streaming } from "./method.ts";

type Response = etcdserverpb.LeaseKeepAliveResponse;
type Renewals = Exchange<etcdserverpb.LeaseKeepAliveRequest, Response>;
type RenewingMember = Pick<Member, "header"> & { readonly leases: Pick<Member["leases"], "renew"> };

/** The same for all streams of a member. */
interface SharedState {
  readonly member: RenewingMember;
  /** Renewals in progress besides the first of each stream. */
  extraCount: number;
}

/** For an expired lease the response has TTL 0, and the stream continues. */
export function keepAliveMethod(member: RenewingMember): Method {
  const shared: SharedState = { member, extraCount: 0 };
  return streaming(services["etcdserverpb.Lease"].LeaseKeepAlive, (exchange, caller) => {
    new RenewalStream(exchange, { caller, shared });
  });
}

class RenewalStream {
  readonly #exchange: Renewals;
  readonly #caller: Caller;
  readonly #shared: SharedState;
  /** Resolves when all requests so far have their responses. */
  #responded: Promise<void> = Promise.resolve();
  #pendingCount = 0;
  /** The client does not read its responses. */
  #isFull = false;
  #isEnded = false;

  constructor(exchange: Renewals, { caller, shared }: { readonly caller: Caller; readonly shared: SharedState }) {
    this.#exchange = exchange;
    this.#caller = caller;
    this.#shared = shared;
    exchange.onMessage(({ id }) => this.#begin(id));
    exchange.onDrain(() => {
      this.#isFull = false;
      this.#proceed();
    });
    exchange.onEnd(() => {
      this.#isEnded = true;
      this.#proceed();
    });
  }

  #begin(id: bigint): void {
    if (this.#pendingCount++ > 0) this.#shared.extraCount++;
    const outcome = Promise.allSettled([this.#renew(id), this.#responded]);
    this.#responded = outcome.then(([renewal]) => {
      if (--this.#pendingCount > 0) this.#shared.extraCount--;
      if (renewal.status === "rejected") this.#exchange.fail(renewal.reason);
      else if (!this.#exchange.send(renewal.value)) this.#isFull = true;
      this.#proceed();
    });
    if (!this.#hasRoom) this.#exchange.pause();
  }

  async #renew(id: bigint): Promise<Response> {
    const { member } = this.#shared;
    // As in etcd, the revision is that before the renewal.
    const header = member.header();
    const ttl = await member.leases.renew(id, this.#caller.who);
    return etcdserverpb.LeaseKeepAliveResponse.create({ header, id, ttl });
  }

  /** A stream takes further places only while it has fewer than are free, so one cannot take them all. */
  get #hasRoom(): boolean {
    return !this.#isFull && this.#pendingCount <= Math.max(0, extraRenewalsMax - this.#shared.extraCount);
  }

  /** While the stream is paused, further requests wait in its flow-control window. */
  #proceed(): void {
    if (this.#isEnded && this.#pendingCount === 0) this.#exchange.end();
    else if (this.#hasRoom) this.#exchange.resume();
    else this.#exchange.pause();
  }
}
