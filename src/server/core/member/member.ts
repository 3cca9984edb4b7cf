import type { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { RaftView } from "../consensus/raft-view.ts";
import type { Leadership } from "../leadership/leadership.ts";
import type { MemberLeases } from "../leases/member-leases.ts";
import type { Downgrades } from "../membership/downgrades.ts";
import type { MemberChanges } from "../membership/member-changes.ts";
import type { MemberOptions } from "../options/member-options.ts";
import type { AppendStats } from "../peers/append-stats.ts";
import type { ClientSnapshots } from "../snapshots/client-snapshots.ts";
import type { MemberUsers } from "../users/member-users.ts";
import type { MemberV2 } from "../v2/member-v2.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import type { MemberAlarms } from "./member-alarms.ts";
import type { MemberKv } from "./member-kv.ts";
import type { MemberStatus } from "./member-status.ts";
import type { MemberStorage } from "./member-storage.ts";

/**
 * A running member as its API sees it. The parts serve the requests of etcd's services, and return plain results
 * instead of messages. They throw `EtcdError`s that may be sent to the client. `createMember` puts them together.
 */
export interface Member {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly limits: Pick<MemberOptions, "txnOperationsMax" | "requestBytesMax">;
  readonly raft: RaftView;
  readonly kv: MemberKv;
  readonly watches: Pick<MemberWatches, "openStream">;
  readonly leases: MemberLeases;
  readonly users: MemberUsers;
  readonly v2: MemberV2;
  readonly alarms: MemberAlarms;
  readonly members: MemberChanges;
  readonly downgrades: Downgrades;
  readonly snapshots: ClientSnapshots;
  readonly storage: MemberStorage;
  readonly status: MemberStatus;
  readonly leadership: Pick<Leadership, "earlyElection" | "loss" | "observeLoad">;
  readonly appendStats: AppendStats;
  /** Creates the header of a response. The revision defaults to the store's current one. */
  header(revision?: number): etcdserverpb.ResponseHeader;
  /** Transfers the leadership, and resolves once `target` leads. */
  moveLeader(target: bigint): Promise<void>;
}
