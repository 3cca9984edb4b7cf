// The columns of `endpoint status`.
import { humanBytes } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";

export interface EndpointStatus {
  readonly endpoint: string;
  readonly response: etcdserverpb.StatusResponse;
}

interface StatusColumn {
  readonly title: string;
  /** Shown only with `--wide`. */
  readonly isWide?: true;
  format(status: EndpointStatus): string;
}

/** The columns of upstream etcdctl 3.6 and 3.7. Without the wide columns, they match 3.4 and 3.5. */
export const statusColumns: readonly StatusColumn[] = [
  { title: "endpoint", format: ({ endpoint }) => endpoint },
  { title: "ID", format: ({ response }) => (response.header?.memberId ?? 0n).toString(16) },
  { title: "version", format: ({ response }) => response.version },
  { title: "storage version", isWide: true, format: ({ response }) => response.storageVersion },
  { title: "db size", format: ({ response }) => humanBytes(response.dbSize) },
  { title: "in use", isWide: true, format: ({ response }) => humanBytes(response.dbSizeInUse) },
  { title: "percentage not in use", isWide: true, format: ({ response }) => formatUnusedShare(response) },
  { title: "quota", isWide: true, format: ({ response }) => formatQuota(response) },
  { title: "is leader", format: ({ response }) => String(response.leader === (response.header?.memberId ?? 0n)) },
  { title: "is learner", format: ({ response }) => String(response.isLearner) },
  { title: "raft term", format: ({ response }) => String(response.raftTerm) },
  { title: "raft index", format: ({ response }) => String(response.raftIndex) },
  { title: "raft applied index", format: ({ response }) => String(response.raftAppliedIndex) },
  { title: "errors", format: ({ response }) => response.errors.join(", ") },
  {
    title: "downgrade target version",
    isWide: true,
    format: ({ response }) => response.downgradeInfo?.targetVersion ?? "",
  },
  {
    title: "downgrade enabled",
    isWide: true,
    format: ({ response }) => String(response.downgradeInfo?.enabled ?? false),
  },
];

/** Appended to a table that includes an appliance member. Empty for upstream members. */
export const applianceColumns: readonly StatusColumn[] = [
  { title: "appliance version", format: ({ response }) => response.appliance?.version ?? "" },
  { title: "appliance commit", format: ({ response }) => response.appliance?.commit ?? "" },
];

function formatUnusedShare({ dbSize, dbSizeInUse }: etcdserverpb.StatusResponse): string {
  return `${dbSize > 0 ? 100 - Math.floor((Number(dbSizeInUse) * 100) / Number(dbSize)) : 0}%`;
}

/** Members before 3.6 report no quota, and a negative value means that it is disabled. Both are shown as 0. */
function formatQuota({ dbSizeQuota }: etcdserverpb.StatusResponse): string {
  return humanBytes(Math.max(0, Number(dbSizeQuota)));
}
