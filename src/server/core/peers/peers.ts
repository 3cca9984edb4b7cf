import type { Clock, MonotonicMs, Random } from "../../../platform/base/index.ts";
import type { Message, RaftError, RaftNode, ReceivedMessage } from "../../../raft/index.ts";
import type { BatchedTtl, PeerHandler, PeerQueries, PeerTransport, SnapshotBody, StoreKind } from "../../peer/index.ts";
import type { RaftLoop } from "../consensus/raft-loop.ts";
import { HeartbeatNotes } from "../health/heartbeat-notes.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import { AppendStats } from "./append-stats.ts";
import { Inbox } from "./inbox.ts";
import { PeerRegistry } from "./peer-registry.ts";
import { StreamedRenewals } from "./streamed-renewals.ts";

/** Requests of other members besides consensus messages. */
export type PeerServices = Pick<
  PeerHandler,
  | "isRemoved"
  | "membersJson"
  | "clusterVersion"
  | "serverVersion"
  | "storageVersion"
  | "downgradeEnabled"
  | "renewLease"
  | "leaseTimeToLive"
  | "promote"
  | "hashKv"
  | "state"
  | "reportData"
  | "reportPosition"
  | "copyStore"
  | "isAuthEnabled"
> & { renewLeases(ids: readonly bigint[], confirmedIndex?: number): Promise<BatchedTtl[]> };

interface PeersDeps {
  readonly identity: MemberIdentity;
  readonly raft: RaftNode;
  readonly loop: RaftLoop;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly random: Random;
  /** See `HeartbeatNotes`. */
  ownDelayMs(): number;
  onReport(): void;
  readonly services: PeerServices;
  connect(own: MemberIdentity, handler: PeerHandler): PeerTransport;
  receiveSnapshot: PeerHandler["receiveSnapshot"];
  interrupted: PeerHandler["interrupted"];
  gone: PeerHandler["gone"];
  readonly electionTimeoutMs: number;
  /** See `Inbox`. */
  leaderVanished(term: number): void;
  leaderDeposed(): void;
  /** The cluster has removed this member. */
  removed(): void;
  failed(error: RaftError): void;
}

/** A member's connection to the others, between the transport and the raft node. */
export class Peers {
  readonly stats: AppendStats;
  readonly notes: HeartbeatNotes;
  readonly queries: PeerQueries;
  readonly #renewals: StreamedRenewals;
  readonly #deps: PeersDeps;
  readonly #inbox: Inbox;
  readonly #transport: PeerTransport;
  readonly #registry: PeerRegistry;

  constructor(deps: PeersDeps) {
    this.#deps = deps;
    this.stats = new AppendStats(deps.clock);
    const { identity, cluster } = deps;
    this.#inbox = new Inbox(deps);
    this.notes = new HeartbeatNotes(deps);
    const send = (message: Message): void => this.#transport.send([message]);
    this.#renewals = new StreamedRenewals({ ...deps, renewHere: deps.services.renewLeases, send });
    this.#transport = deps.connect(identity, this.#handler());
    this.queries = { ...this.#transport.queries, renewLeases: this.#renewLeases };
    this.#registry = new PeerRegistry({ transport: this.#transport, cluster, ownId: identity.memberId });
  }

  readonly #renewLeases: PeerQueries["renewLeases"] = async (leader, ids, signal) => {
    const usesStream = this.notes.hasCapableLeader && leader === this.#deps.raft.leader;
    const ttls = usesStream ? await this.#renewals.renew(leader, ids) : undefined;
    return ttls ?? this.#transport.queries.renewLeases(leader, ids, signal);
  };

  /** Call this before raft's tick. */
  tick(): void {
    this.notes.tick++;
    this.#renewals.tick();
  }

  leaderChanged(): void {
    this.#renewals.abandon();
  }

  activeSinceMs(id: bigint): MonotonicMs | undefined {
    return this.#transport.activeSinceMs(id);
  }

  findFailure(id: bigint): string | undefined {
    return this.#transport.findFailure?.(id);
  }

  send(messages: readonly Message[]): void {
    this.stats.send(messages);
    this.#transport.send(messages.map(this.notes.add));
  }

  findStoreKind(id: bigint): StoreKind {
    return this.#transport.findStoreKind(id);
  }

  sendSnapshot(message: Message, body: SnapshotBody): void {
    this.#transport.sendSnapshot(message, body);
  }

  /** Handles a message that did not arrive through the transport's `receive`. */
  deliver(message: ReceivedMessage): void {
    this.#inbox.receive(message);
  }

  /** Call this when there may be a leader that accepts proposals. */
  retryHeld(): void {
    this.#inbox.retryHeld();
  }

  /** Call this at startup and whenever the configuration may have changed. */
  membersChanged(): void {
    this.#registry.update();
    this.notes.forgetReports();
  }

  async stop(): Promise<void> {
    this.#inbox.stop();
    this.#renewals.stop();
    await this.#transport.stop();
  }

  #handler(): PeerHandler {
    const { raft, loop, services, receiveSnapshot, interrupted, gone, removed } = this.#deps;
    return {
      ...services,
      receive: (message) => {
        if (this.#renewals.receive(message)) return;
        this.notes.read(message);
        this.stats.receive(message);
        this.#inbox.receive(message);
      },
      receiveSnapshot,
      unreachable: (id) => {
        this.stats.unreachable(id);
        raft.reportUnreachable(id);
        loop.poke();
      },
      interrupted,
      gone,
      snapshotSent: (id, ok) => {
        raft.reportSnapshot(id, ok);
        loop.poke();
      },
      removed,
    };
  }
}
