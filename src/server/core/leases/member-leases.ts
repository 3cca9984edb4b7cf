import { type Clock, etcdError, Slicer } from "../../../platform/base/index.ts";
import type { LeaseGranted, ReplicatedState, RequestKind, ResultOf } from "../../../store/apply/index.ts";
import { anonymous, type Identity } from "../../../store/auth/index.ts";
import type { Checkpoint, LeaseDeadline, Lessor } from "../../../store/lease/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { BatchedTtl, PeerLease, PeerQueries } from "../../peer/index.ts";
import type { LeaderClient } from "../consensus/leader-client.ts";
import type { Proposer } from "../consensus/proposer.ts";
import type { ReadBarrier } from "../consensus/read-barrier.ts";
import type { RequestIds } from "../consensus/request-id.ts";
import { sortInSlices } from "../kv/sort-in-slices.ts";
import { sessionLeaseTtlSeconds } from "../options/limits.ts";
import type { AppliedWait } from "../state-machine/applied-wait.ts";
import { type CommittedLog, PendingRevocations } from "./pending-revocations.ts";
import { RenewalForwarder } from "./renewal-forwarder.ts";

const { LeaseCheckpoint, LeaseCheckpointRequest, LeaseGrantRequest, LeaseRevokeRequest } = etcdserverpb;

/** How long a request of another member waits until everything committed is applied (etcd: applyTimeout). */
const applyWaitMs = 1_000;

/** Leases listed between two checks of the clock. */
const leasesPerCheck = 100;

/** A time-to-live query for a lease. */
interface LeaseQuery {
  readonly leaseId: bigint;
  /** Whether to return its keys too. */
  readonly keys: boolean;
}

interface LeaseDeps {
  readonly clock: Clock;
  readonly state: Pick<ReplicatedState, "lessor" | "metrics" | "auth">;
  readonly proposer: Proposer;
  readonly barrier: ReadBarrier;
  readonly ids: RequestIds;
  readonly leaderClient: LeaderClient;
  readonly queries: Pick<PeerQueries, "renewLease" | "renewLeases" | "leaseTimeToLive">;
  readonly appliedWait: AppliedWait;
  readonly raft: { readonly committedIndex: number; readonly term: number; readonly isLeader: boolean };
  readonly log: CommittedLog;
  /** Proposes requests that grow the store, or rejects them. */
  write<Fields extends Partial<Pick<etcdserverpb.InternalRaftRequest, "leaseGrant" | "leaseRevoke">>>(
    fields: Fields,
    identity: Identity,
  ): Promise<ResultOf<keyof Fields & RequestKind>>;
}

/**
 * Leases as clients see them. Their existence is replicated; only the leader knows how much time they have left, and
 * other members query it. Rejections are `EtcdError`s.
 */
export class MemberLeases {
  readonly #deps: LeaseDeps;
  readonly #revocations: PendingRevocations;
  #forwarding: { readonly replaced: AbortSignal; readonly forwarder: RenewalForwarder } | undefined;

  constructor(deps: LeaseDeps) {
    this.#deps = deps;
    this.#revocations = new PendingRevocations(deps.log);
  }

  async grant(request: etcdserverpb.LeaseGrantRequest, identity: Identity = anonymous): Promise<LeaseGranted> {
    this.#deps.state.auth.check(identity, { to: "enter" });
    const id = request.id === 0n ? this.#freshId() : request.id;
    const ttlMin = BigInt(this.#deps.state.lessor.minTtlSeconds);
    const ttl = request.ttl < ttlMin ? ttlMin : request.ttl;
    const leaseGrant = LeaseGrantRequest.create({ id, ttl });
    return this.#deps.write({ leaseGrant }, identity);
  }

  #freshId(): bigint {
    const { ids, state } = this.#deps;
    for (;;) {
      const id = ids.nextLease();
      if (!state.lessor.has(id)) return id;
    }
  }

  /** Returns `id`, or grants a lease of 60 s and returns its id if `id` is 0n. */
  async forSession(id: bigint, identity?: Identity): Promise<bigint> {
    if (id !== 0n) return id;
    const request = LeaseGrantRequest.create({ ttl: sessionLeaseTtlSeconds });
    return (await this.grant(request, identity)).id;
  }

  /** Returns the revision at which the lease and its keys were deleted. */
  async revoke(id: bigint, identity: Identity = anonymous): Promise<number> {
    this.#deps.state.auth.check(identity, { to: "enter" });
    const leaseRevoke = LeaseRevokeRequest.create({ id });
    return this.#deps.write({ leaseRevoke }, identity);
  }

  /** Revokes an expired lease, which only the leader can detect. @throws {EtcdError} also NotLeader */
  async revokeExpired(id: bigint): Promise<void> {
    const leaseRevoke = LeaseRevokeRequest.create({ id });
    const { proposer, state } = this.#deps;
    await proposer.requestAsLeader({ leaseRevoke }, state.auth.itself);
  }

  /**
   * Replicates the remaining TTLs of leases. A remaining TTL of 0 resets a lease to its full TTL.
   * @throws {EtcdError} also NotLeader
   */
  async checkpoint(checkpoints: readonly Checkpoint[]): Promise<void> {
    const leaseCheckpoint = LeaseCheckpointRequest.create({
      checkpoints: checkpoints.map((checkpoint) => LeaseCheckpoint.create(checkpoint)),
    });
    await this.#deps.proposer.requestAsLeader({ leaseCheckpoint });
  }

  list(): bigint[] {
    return this.#deps.state.lessor.list();
  }

  /** Like `list`, for a client. The client needs read permission on all attached keys. */
  async listFor(identity: Identity): Promise<bigint[]> {
    const { state, clock } = this.#deps;
    const { lessor } = state;
    state.auth.check(identity, { to: "enter" });
    const slicer = new Slicer(clock);
    const leases: LeaseDeadline[] = [];
    for (const lease of lessor.all()) {
      state.auth.check(identity, { to: "read all", keys: lessor.keysOf(lease.id) });
      leases.push(lease);
      if (leases.length % leasesPerCheck === 0 && slicer.isDue) await slicer.pause();
    }
    const sorted = await sortInSlices(leases, slicer, (a, b) => a.deadlineMs - b.deadlineMs);
    const ids: bigint[] = [];
    for (const { id } of sorted) {
      ids.push(id);
      if (ids.length % leasesPerCheck === 0 && slicer.isDue) await slicer.pause();
    }
    return ids;
  }

  /**
   * Renews a lease and returns its full TTL in seconds, or 0 if it does not exist. If the lease has expired, the call
   * waits for its revocation.
   */
  async renew(id: bigint, identity: Identity = anonymous): Promise<bigint> {
    const { leaderClient, state } = this.#deps;
    state.auth.check(identity, { to: "enter" });
    state.auth.check(identity, { to: "write all", keys: state.lessor.keysOf(id) });
    return leaderClient.call({
      what: "renewal of a lease",
      runLocally: () => this.#renewHere(id),
      forwardTo: (member, replaced) => this.#forwarderTo(member, replaced).renew(id),
      isFinal: () => false,
    });
  }

  #forwarderTo(leader: bigint, replaced: AbortSignal): RenewalForwarder {
    const { clock, queries } = this.#deps;
    if (this.#forwarding?.replaced !== replaced) {
      this.#forwarding = { replaced, forwarder: new RenewalForwarder({ clock, queries, leader, replaced }) };
    }
    return this.#forwarding.forwarder;
  }

  /**
   * Renewals for another member, by the steps of `#renewHere` with one confirmation. A lease that has to wait for the
   * log gets no TTL, so that it does not delay the others.
   * @param confirmedIndex - See `RaftNode.readIndexFor`. The leases are then renewed before this method returns.
   * @throws {EtcdError} NotLeader, Timeout
   */
  async renewBatchForPeer(ids: readonly bigint[], confirmedIndex?: number): Promise<BatchedTtl[]> {
    const { state, raft, barrier } = this.#deps;
    const { lessor } = state;
    const { term } = raft;
    if (!lessor.isPrimary) throw etcdError("NotLeader");
    for (const id of ids) lessor.renew(id);
    const index = confirmedIndex ?? (await barrier.confirm());
    if (!this.#stillLeads(lessor, term)) throw etcdError("NotLeader");
    return ids.map((id) => {
      if (this.#needsApply(id, index)) return undefined;
      const renewal = lessor.renew(id);
      if (renewal.kind === "not-found") return 0n;
      if (renewal.kind !== "renewed" || renewal.forgetCheckpoint) return undefined;
      this.#countRenewal(renewal.ttl);
      return renewal.ttl;
    });
  }

  /** A renewal for another member. @throws {EtcdError} NotLeader, LeaseNotFound, Timeout */
  async renewForPeer(id: bigint): Promise<bigint> {
    const ttl = await this.#renewHere(id);
    if (ttl === undefined) throw etcdError("NotLeader");
    if (ttl === 0n) throw etcdError("LeaseNotFound");
    return ttl;
  }

  async #renewHere(id: bigint): Promise<bigint | undefined> {
    const { state } = this.#deps;
    for (;;) {
      const { lessor } = state;
      // The first renewal keeps the lease from expiring while this member confirms that it leads.
      if (lessor.renew(id).kind === "not-primary" || !(await this.#isConfirmed(lessor, id))) return undefined;
      // Only the second one decides the response. By now this member has applied every grant and revocation of the
      // lease that was acknowledged, by any member, before the request arrived.
      const renewal = lessor.renew(id);
      switch (renewal.kind) {
        case "renewed":
          this.#countRenewal(renewal.ttl);
          if (renewal.forgetCheckpoint) await this.checkpoint([{ id, remainingTtl: 0n }]);
          return renewal.ttl;
        case "not-found":
          return 0n;
        case "not-primary":
          return undefined;
        case "expired":
          await new Promise<void>((resolve) => lessor.onSettled(id, resolve));
      }
    }
  }

  /**
   * Confirms with a quorum that this member still led after the renewal (etcd: ensureLeadership). If it did, any later
   * leader gives the lease its full TTL again. Without the check, a leader that was deposed during a pause could renew
   * a revoked lease.
   *
   * The check waits for unapplied entries only if they may affect this lease, so slow entries do not let leases expire.
   */
  async #isConfirmed(lessor: Lessor, id: bigint): Promise<boolean> {
    const { raft, barrier } = this.#deps;
    const { term } = raft;
    const index = await barrier.confirm();
    if (!this.#stillLeads(lessor, term)) return false;
    if (this.#needsApply(id, index)) await barrier.wait();
    return this.#stillLeads(lessor, term);
  }

  /**
   * Checks raft's role too, because the lessor is demoted slightly later. `confirm` also succeeds on a follower, whose
   * log may not contain the returned index yet.
   */
  #stillLeads(lessor: Lessor, term: number): boolean {
    const { raft, state } = this.#deps;
    return raft.term === term && raft.isLeader && state.lessor === lessor && lessor.isPrimary;
  }

  /** Whether an unapplied entry up to `index` may grant or revoke the lease. */
  #needsApply(id: bigint, index: number): boolean {
    const { log, state } = this.#deps;
    return log.appliedIndex < index && (!state.lessor.has(id) || this.#revocations.mayRevoke(id, index));
  }

  #countRenewal(ttl: bigint): void {
    const { metrics } = this.#deps.state;
    metrics.etcd_debugging_lease_renewed_total.inc();
    metrics.etcd_debugging_lease_ttl_total.observe(Number(ttl));
  }

  /** Gets the remaining TTL from the leader. The leader first applies its log, so it finds a lease just granted. */
  async timeToLive(query: LeaseQuery, identity: Identity = anonymous): Promise<PeerLease> {
    const { leaderClient, queries, barrier, state } = this.#deps;
    state.auth.check(identity, { to: "enter" });
    const response = await leaderClient.call({
      what: "time to live of a lease",
      runLocally: async () => {
        if (!state.lessor.isPrimary) return undefined;
        await barrier.wait();
        return this.#timeToLiveHere(query);
      },
      forwardTo: (member, replaced) => queries.leaseTimeToLive(member, query, replaced),
      isFinal: () => false,
    });
    if (query.keys) await this.#checkRead(identity, response.keys);
    return response;
  }

  /** Checks permissions for the keys in a response, which may be many, in any order. */
  async #checkRead(identity: Identity, keys: readonly string[]): Promise<void> {
    const { state, clock } = this.#deps;
    if (keys.length === 0 || state.auth.findRejection(identity, { to: "administer" }) === undefined) return;
    const slicer = new Slicer(clock);
    for (const key of keys) {
      state.auth.check(identity, { to: "read", key, end: "" });
      if (slicer.isDue) await slicer.pause();
    }
  }

  /** `timeToLive` on behalf of another member. @throws {EtcdError} NotLeader, Timeout */
  async timeToLiveForPeer(query: LeaseQuery): Promise<PeerLease> {
    await this.#catchUp();
    const response = this.#timeToLiveHere(query);
    if (response === undefined) throw etcdError("NotLeader");
    return response;
  }

  #timeToLiveHere({ leaseId, keys }: LeaseQuery): PeerLease | undefined {
    const response = this.#deps.state.lessor.timeToLive(leaseId);
    switch (response.kind) {
      case "not-primary":
        return undefined;
      case "not-found":
        return { ttl: -1n, grantedTtl: 0n, keys: [] };
      case "found": {
        const { ttl, grantedTtl } = response;
        return { ttl, grantedTtl, keys: keys ? response.keys.toArray() : [] };
      }
    }
  }

  /** Waits until all committed entries are applied, because the requesting member may have applied them already. */
  async #catchUp(): Promise<void> {
    const { appliedWait, raft } = this.#deps;
    const isThere = await appliedWait.reach(raft.committedIndex, applyWaitMs);
    if (!isThere) throw etcdError("Timeout");
  }
}
