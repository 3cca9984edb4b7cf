// Lease.LeaseKeepAlive. A client renews all its leases on one stream, and each renewal takes a round trip to a quorum.
// One at a time, a hundred of them would take longer than their TTL on an overloaded member. So they overlap, and only
// their responses keep the order of the requests.

import { type BidiCall, type ServiceMethod, streaming } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { type Authenticator, identify } from "./call-credentials.ts";
import { extraRenewalsMax } from "./limits.ts";

type Response = etcdserverpb.LeaseKeepAliveResponse;
type Renewals = BidiCall<etcdserverpb.LeaseKeepAliveRequest, Response>;
type RenewingMember = Pick<Member, "header"> & {
  readonly users: Authenticator;
  readonly leases: Pick<Member["leases"], "renew">;
};

/** The state that all keep-alive streams of a member share. */
interface SharedState {
  readonly member: RenewingMember;
  /** The number of renewals in progress, not counting the first one of each stream. */
  extraCount: number;
}

/** For an expired lease the response has TTL 0, and the stream continues. */
export function keepAliveMethod(member: RenewingMember): ServiceMethod {
  const shared: SharedState = { member, extraCount: 0 };
  return streaming(services["etcdserverpb.Lease"].LeaseKeepAlive, (call) => {
    new RenewalStream(call, shared);
  });
}

class RenewalStream {
  readonly #call: Renewals;
  readonly #shared: SharedState;
  /** Resolves when all requests so far have their responses. */
  #responded: Promise<void> = Promise.resolve();
  #pendingCount = 0;
  /** Whether the send queue is full because the client is not reading its responses. */
  #isFull = false;
  #isEnded = false;

  constructor(call: Renewals, shared: SharedState) {
    this.#call = call;
    this.#shared = shared;
    call.onMessage(({ id }) => this.#begin(id));
    call.onDrain(() => {
      this.#isFull = false;
      this.#proceed();
    });
    call.onEnd(() => {
      this.#isEnded = true;
      this.#proceed();
    });
  }

  #begin(id: bigint): void {
    if (this.#pendingCount++ > 0) this.#shared.extraCount++;
    const outcome = Promise.allSettled([this.#renew(id), this.#responded]);
    this.#responded = outcome.then(([renewal]) => {
      if (--this.#pendingCount > 0) this.#shared.extraCount--;
      if (renewal.status === "rejected") this.#call.fail(renewal.reason);
      else if (!this.#call.send(renewal.value)) this.#isFull = true;
      this.#proceed();
    });
    if (!this.#hasRoom) this.#call.pause();
  }

  async #renew(id: bigint): Promise<Response> {
    const { member } = this.#shared;
    // As in etcd, the revision is that before the renewal.
    const header = member.header();
    const ttl = await member.leases.renew(id, identify(member, this.#call));
    return etcdserverpb.LeaseKeepAliveResponse.create({ header, id, ttl });
  }

  /**
   * Whether the stream may start another renewal. It may only while its pending renewals do not outnumber the free
   * shared slots, so that a single stream cannot take all slots.
   */
  get #hasRoom(): boolean {
    return !this.#isFull && this.#pendingCount <= Math.max(0, extraRenewalsMax - this.#shared.extraCount);
  }

  /** While the stream is paused, further requests wait in its flow-control window. */
  #proceed(): void {
    if (this.#isEnded && this.#pendingCount === 0) this.#call.end();
    else if (this.#hasRoom) this.#call.resume();
    else this.#call.pause();
  }
}
