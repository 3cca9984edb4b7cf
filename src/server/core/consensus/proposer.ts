import { type Clock, type EtcdError, etcdError } from "../../../platform/base/index.ts";
import type { DropReason, RaftNode } from "../../../raft/index.ts";
import { kindOf, type RequestKind, type ResultOf } from "../../../store/apply/index.ts";
import { anonymous, type Identity } from "../../../store/auth/index.ts";
import { encodeEntry, etcdserverpb, ProtobufError, raftpb } from "../../../wire/protobuf/index.ts";
import type { RequestTimers } from "../kv/request-timer.ts";
import { applyLagEntriesMax, priorityApplyLagEntriesMax } from "../options/limits.ts";
import { guardRaft } from "./guard-raft.ts";
import type { Proposal, Proposals } from "./proposals.ts";
import type { RaftLoop } from "./raft-loop.ts";
import type { RequestIds } from "./request-id.ts";

const { InternalRaftRequest, Request, RequestHeader } = etcdserverpb;
const { ConfChange } = raftpb;
type Fields = Partial<etcdserverpb.InternalRaftRequest>;

interface ProposerDeps {
  readonly raft: RaftNode;
  readonly loop: RaftLoop;
  readonly proposals: Proposals;
  readonly ids: RequestIds;
  readonly clock: Clock;
  readonly requestBytesMax: number;
  readonly timeoutMs: number;
  readonly timers: Pick<RequestTimers, "find">;
  /** The feature gate PriorityRequest. */
  readonly prioritizesRevocations: boolean;
  /** Why writes cannot be persisted right now. While set, nothing is proposed. */
  diskFault(): string | undefined;
  /** Whether all members of the cluster can apply such a request. */
  isKnownToAll(fields: Fields): boolean;
  applied(): number;
  /** See `guardRaft`. */
  failed(error: unknown): void;
}

/** Proposes requests, through the leader if necessary, and waits for the result of applying them locally. */
export class Proposer {
  readonly #deps: ProposerDeps;
  #stopped = false;

  constructor(deps: ProposerDeps) {
    this.#deps = deps;
  }

  /**
   * @param identity - the user whose permissions are checked when the request is applied
   * @throws {EtcdError} the client's error if the request is not accepted, rejected when applied, or times out.
   */
  request<Requested extends Fields>(
    fields: Requested,
    identity: Identity = anonymous,
  ): Promise<ResultOf<keyof Requested & RequestKind>> {
    return this.#request(fields, { asLeader: false, identity });
  }

  /**
   * Proposes a request that is valid only while this member leads. It is never forwarded, because the new leader would
   * accept a deposed leader's stale decision like any client request.
   * @throws {EtcdError} NotLeader, or the errors of `request`
   */
  requestAsLeader<Requested extends Fields>(
    fields: Requested,
    identity: Identity = anonymous,
  ): Promise<ResultOf<keyof Requested & RequestKind>> {
    return this.#request(fields, { asLeader: true, identity });
  }

  #request<Requested extends Fields>(
    fields: Requested,
    { asLeader, identity }: Pick<Proposal, "asLeader"> & { readonly identity: Identity },
  ): Promise<ResultOf<keyof Requested & RequestKind>> {
    const { ids, requestBytesMax } = this.#deps;
    if (!this.#deps.isKnownToAll(fields)) return Promise.reject(etcdError("NotCapable"));
    const id = ids.next();
    const header = RequestHeader.create({ id, username: identity.user, authRevision: identity.revision });
    // With `{ ...fields, header }`, V8 can build a new hidden class for each request, which makes its reads slow.
    const request = Object.assign(InternalRaftRequest.create(fields), { header });
    let data: Buffer;
    try {
      data = encodeEntry(request);
    } catch (cause) {
      if (!(cause instanceof ProtobufError)) throw cause;
      return Promise.reject(etcdError("RequestTooLarge", { cause }));
    }
    // The size limit is meant for clients. These internal requests are exempt, as a member needs them to become ready.
    const isOwn = (): boolean => "clusterVersionSet" in fields || "clusterMemberAttrSet" in fields;
    if (data.length > requestBytesMax && !isOwn()) return Promise.reject(etcdError("RequestTooLarge"));
    const propose = (raft: RaftNode) => raft.propose(data);
    const started = this.#start({ id, data, asLeader, propose }, kindOf(request));
    // Resolves with the result of `applyRequest` for this request.
    return started as Promise<ResultOf<keyof Requested & RequestKind>>;
  }

  /** Proposes a request in the v2 encoding; its id is generated here. */
  v2Request(request: etcdserverpb.Request): Promise<unknown> {
    const id = this.#deps.ids.next();
    const data = Request.encode({ ...request, id });
    const propose = (raft: RaftNode) => raft.propose(data);
    return this.#start({ id, data, asLeader: false, propose });
  }

  /** Proposes the configuration change that `changeWith` creates with the request's id. */
  confChange(changeWith: (id: bigint) => raftpb.ConfChange): Promise<unknown> {
    const id = this.#deps.ids.next();
    const change = changeWith(id);
    const data = ConfChange.encode(change);
    const propose = (raft: RaftNode) => raft.proposeConfChange(change, data);
    return this.#start({ id, data, asLeader: false, propose });
  }

  /** Retries the requests that wait for a leader. */
  retryLeaderless(): void {
    for (const proposal of this.#deps.proposals.takeLeaderless()) this.#propose(proposal);
  }

  /** Retries a proposal whose entry was overwritten. That is safe because the entry can never be applied. */
  lost(proposal: Proposal): void {
    this.#deps.clock.soon(() => {
      if (this.#stopped) proposal.reject(etcdError("Stopped"));
      else if (proposal.asLeader) proposal.reject(etcdError("NotLeader"));
      else this.#propose(proposal);
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#deps.proposals.failAll(() => etcdError("Stopped"));
  }

  #start(fields: Pick<Proposal, "id" | "data" | "asLeader" | "propose">, kind?: RequestKind): Promise<unknown> {
    const { clock, timeoutMs, timers } = this.#deps;
    return new Promise((resolve, reject) => {
      const rejection = this.#rejection(fields.data, kind);
      if (rejection !== undefined) {
        reject(rejection);
        return;
      }
      const startedMs = clock.monotonicMs();
      const timer = kind && timers.find(kind);
      // The fields are copied one by one, because V8 is slow at a spread in an object literal with methods.
      this.#propose({
        id: fields.id,
        data: fields.data,
        asLeader: fields.asLeader,
        propose: fields.propose,
        startedMs,
        deadlineMs: startedMs + timeoutMs,
        resolve(result) {
          timer?.succeeded(startedMs);
          resolve(result);
        },
        reject(error) {
          timer?.failed(startedMs);
          reject(error);
        },
      });
    });
  }

  #propose(proposal: Proposal): void {
    const { raft, loop, proposals, failed } = this.#deps;
    if (proposal.asLeader && raft.role !== "leader") {
      proposal.reject(etcdError("NotLeader"));
      return;
    }
    const result = guardRaft(() => proposal.propose(raft), failed);
    switch (result.kind) {
      case "accepted":
        proposals.logged(proposal, result);
        loop.poke();
        return;
      case "forwarded":
        proposals.forwarded(proposal);
        loop.poke();
        return;
      case "dropped":
        this.#dropped(proposal, result.reason);
        return;
    }
  }

  #rejection(data: Buffer, kind: RequestKind | undefined): EtcdError | undefined {
    const { raft, proposals } = this.#deps;
    if (this.#stopped) return etcdError("Stopped");
    if (this.#deps.diskFault() !== undefined) return etcdError("NoSpace");
    const lag = raft.committedIndex - this.#deps.applied();
    const hasPriority = kind === "leaseRevoke" && this.#deps.prioritizesRevocations;
    if (raft.role === "leader" && lag > (hasPriority ? priorityApplyLagEntriesMax : applyLagEntriesMax)) {
      return etcdError("RequestTooManyRequests");
    }
    return proposals.hasRoomFor(data.length) ? undefined : etcdError("RequestTooManyRequests");
  }

  #dropped(proposal: Proposal, reason: DropReason): void {
    // Do not retry: by then the proposal might be a stale decision from an earlier term as leader.
    if (proposal.asLeader) {
      proposal.reject(etcdError("NotLeader"));
      return;
    }
    switch (reason) {
      case "uncommittedBytes":
        proposal.reject(etcdError("RequestTooManyRequests"));
        return;
      case "notJoint":
        proposal.reject(etcdError("Unhealthy"));
        return;
      // In these cases the proposal waits for a retry. Raft accepts only one configuration change at a time.
      case "confChangePending":
      case "joint":
      case "noLeader":
      case "transferring":
      case "removed":
        this.#deps.proposals.leaderless(proposal);
        return;
    }
  }
}
