import type { Logger } from "../../platform/base/index.ts";
import type { EtcdMetrics } from "../../platform/host/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Alarms } from "../alarm/index.ts";
import type { AuthStore, SimpleTokens } from "../auth/index.ts";
import type { Backend } from "../backend/index.ts";
import type { Lessor } from "../lease/index.ts";
import type { Store } from "../mvcc/index.ts";
import type { V2Store } from "../v2store/index.ts";
import type { Quota } from "./quota.ts";
import type { ReadLimits } from "./read-budget.ts";

/** The state that key-value requests use. */
export interface KeySpace {
  readonly store: Store;
  readonly lessor: Lessor;
  readonly metrics: EtcdMetrics;
  /** Keys that one step of a request reads, writes or deletes. */
  readonly stepKeys: number;
  readonly readLimits: ReadLimits;
}

/** The whole state that log entries change. */
export interface ReplicatedState extends KeySpace {
  readonly logger: Logger;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  /** Simple tokens are not persisted, because a client whose token is unknown authenticates again. */
  readonly tokens: Pick<SimpleTokens, "admit" | "forget" | "clear">;
  readonly quota: Quota;
  /** The backend persists the state asynchronously. */
  readonly backend: Backend;
  readonly cluster: ReplicatedCluster;
  readonly v2: V2Store;
}

/**
 * How a v2 request is carried in the log. Upstream members up to 3.5 apply the "old" form. The "hidden" form uses the
 * field `v2BesideRange`, which only appliances apply.
 */
export type V2Form = "old" | "hidden";

/** The members, and the cluster's version. */
export interface ReplicatedCluster {
  /** The cluster version, such as `3.5.0`. It is undefined until the members have agreed on one. */
  readonly version: string | undefined;
  applyRequest(request: etcdserverpb.InternalRaftRequest): void;
  /** Applies a v2 request, with which 3.4 members publish their attributes and the cluster version. */
  applyV2(request: etcdserverpb.Request, form: V2Form): void;
}
