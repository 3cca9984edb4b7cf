// Applies requests from the raft log: a table with a handler for each request kind. Pure: the same state and
// request give the same result on every member.

import { etcdError } from "../../platform/base/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { RequiredPermission } from "../auth/index.ts";
import { compareMinors, hasV34Members, parseVersion, type Version } from "../membership/index.ts";
import { applyAlarm } from "./alarms.ts";
import { clientError } from "./client-error.ts";
import type { ClientPresence } from "./key-txn.ts";
import { grantLease, revokeLease } from "./leases.ts";
import { permissionForLease, permissionsForDeleteRange, permissionsForPut, permissionsForTxn } from "./permissions.ts";
import { costOfPut, costOfTxn, hasOnlyNestedPuts, leaseCostBytes } from "./quota.ts";
import { applyRaise } from "./raise-revision.ts";
import { clampToNumber } from "./range.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import type { OperationResult } from "./results.ts";
import { begin, type Steps, Unfinished } from "./steps.ts";
import { deleteRange, put, txn } from "./txn.ts";
import { authHandlers } from "./users.ts";
import { applyV2 } from "./v2.ts";

const { AlarmType } = etcdserverpb;
type InternalRaftRequest = etcdserverpb.InternalRaftRequest;

/** The field of an InternalRaftRequest that is set. */
export type RequestKind = Exclude<keyof InternalRaftRequest, "header" | "id" | "unknown">;
type RequestOf<Kind extends RequestKind> = NonNullable<InternalRaftRequest[Kind]>;

interface EntryContext extends ClientPresence {
  /** Position in the log. */
  readonly index: number;
}

interface AppliedEntry extends EntryContext {
  readonly whole: InternalRaftRequest;
}

interface RequestHandlerEntry<Request, Result> {
  /**
   * @returns `Unfinished` if it takes several steps: until the last one, no other entry may be applied, and nothing of
   * it may reach the disk.
   * @throws {EtcdError} the client's error; the state is unchanged, unless only the response failed
   * @throws {UnsupportedEntryError} the member must stop
   */
  apply(state: ReplicatedState, request: Request, entry: AppliedEntry): Result;
  /** Estimates the bytes that the request adds. A request with a cost is rejected while the NOSPACE alarm is raised. */
  costBytes?(request: Request): number;
  /**
   * Returns the permissions that the user needs while authentication is enabled. If this is absent, any check takes
   * place before the request is proposed.
   */
  permissions?(request: Request, lessor: ReplicatedState["lessor"]): readonly RequiredPermission[];
  /** Whether the request uses data that may have diverged. If so, it is rejected while the CORRUPT alarm is raised. */
  readonly touchesData: boolean;
  /**
   * The first etcd version that knows this kind of request. It is absent if 3.4, the oldest supported version, knows
   * it. This matters because 3.4 and 3.5 panic on an unknown kind.
   */
  readonly since?: Version;
}

const v35: Version = { major: 3, minor: 5, patch: 0 };
const v36: Version = { major: 3, minor: 6, patch: 0 };

/** Upstream members send some queries through the log. Here the member that receives such a query serves it locally. */
const unsupportedQuery = {
  touchesData: false,
  apply(): never {
    throw etcdError("NotCapable");
  },
};

const clusterChange = {
  touchesData: false,
  since: v35,
  apply({ cluster }: ReplicatedState, _request: unknown, { whole }: AppliedEntry): void {
    cluster.applyRequest(whole);
  },
};

/** Frequent kinds come first, as `kindOf` checks them in this order. */
const handlers = {
  put: { apply: put, costBytes: costOfPut, permissions: permissionsForPut, touchesData: true },
  txn: { apply: txn, costBytes: costOfTxn, permissions: permissionsForTxn, touchesData: true },
  deleteRange: { apply: deleteRange, permissions: permissionsForDeleteRange, touchesData: true },
  leaseGrant: { apply: grantLease, costBytes: () => leaseCostBytes, touchesData: true },
  leaseRevoke: {
    apply: revokeLease,
    permissions: ({ id }: etcdserverpb.LeaseRevokeRequest, lessor: ReplicatedState["lessor"]) => [
      permissionForLease(id, lessor),
    ],
    touchesData: true,
  },
  leaseCheckpoint: {
    apply: ({ lessor }: ReplicatedState, request: etcdserverpb.LeaseCheckpointRequest) =>
      lessor.applyCheckpoints(request.checkpoints),
    touchesData: false,
  },
  compaction: {
    /** This only sets the compact revision. `Store.runCompaction` removes the data later. */
    apply: ({ store }: ReplicatedState, request: etcdserverpb.CompactionRequest) =>
      store.compact(clampToNumber(request.revision)),
    touchesData: true,
  },
  alarm: { apply: applyAlarm, touchesData: false },
  /** No alarm may reject it, because it is not repeated. */
  raiseRevision: { apply: applyRaise, touchesData: false },
  /** Comes with an empty `range`, which makes upstream members of every version skip the entry. */
  v2BesideRange: {
    apply: (state: ReplicatedState, request: etcdserverpb.Request) => applyV2(state, request, "hidden"),
    touchesData: false,
  },
  range: { ...unsupportedQuery, touchesData: true },
  v2: { apply: (state: ReplicatedState, request: etcdserverpb.Request) => applyV2(state, request), touchesData: false },
  clusterVersionSet: clusterChange,
  clusterMemberAttrSet: clusterChange,
  downgradeInfoSet: clusterChange,
  downgradeVersionTest: { ...unsupportedQuery, since: v36 },
  ...authHandlers,
  authStatus: { ...unsupportedQuery, since: v35 },
  authUserGet: unsupportedQuery,
  authUserList: unsupportedQuery,
  authRoleGet: unsupportedQuery,
  authRoleList: unsupportedQuery,
} satisfies { readonly [Kind in RequestKind]: RequestHandlerEntry<RequestOf<Kind>, unknown> };

type Settled<Result> = Result extends Unfinished<infer Rest> ? Rest : Result;
/** The result of a request, by its kind. */
export type ResultOf<Kind extends RequestKind> = Settled<ReturnType<(typeof handlers)[Kind]["apply"]>>;

const kinds = Object.keys(handlers) as readonly RequestKind[];

/** Returns the request's kind, or undefined if the request is empty or comes from a later etcd version. */
export function kindOf(request: Partial<InternalRaftRequest>): RequestKind | undefined {
  for (const kind of kinds) if (request[kind] !== undefined) return kind;
  return undefined;
}

function findHandler(kind: RequestKind): RequestHandlerEntry<unknown, unknown> {
  return handlers[kind] as RequestHandlerEntry<unknown, unknown>;
}

/** Whether all members can apply the request. A cluster whose version is not decided yet is treated as 3.4. */
export function isKnownToAll(request: Partial<InternalRaftRequest>, clusterVersion: string | undefined): boolean {
  const kind = kindOf(request);
  const since = kind === undefined ? undefined : findHandler(kind).since;
  if (since === undefined) return true;
  const version = clusterVersion === undefined ? undefined : parseVersion(clusterVersion);
  return version !== undefined && compareMinors(version, since) >= 0;
}

/**
 * Whether the request may be proposed to a cluster of this version. A request that sets the version is checked against
 * the new one, as all members run at least that.
 */
export function mayPropose(request: Partial<InternalRaftRequest>, clusterVersion: string | undefined): boolean {
  return isKnownToAll(request, request.clusterVersionSet?.ver ?? clusterVersion);
}

/** Bytes that the request may add to the store. */
export function estimateCost(request: Partial<InternalRaftRequest>): number {
  const kind = kindOf(request);
  return kind === undefined ? 0 : (findHandler(kind).costBytes?.(request[kind]) ?? 0);
}

/** See `RequestHandlerEntry.apply` for what it returns and throws. */
export function applyRequest(
  state: ReplicatedState,
  request: InternalRaftRequest,
  { index, hasClient }: EntryContext = { index: 0, hasClient: true },
): unknown {
  const kind = kindOf(request);
  if (kind === undefined) {
    if (request.unknown !== undefined) throw new UnsupportedEntryError("of a later version");
    throw etcdError("NotCapable");
  }
  const handler = findHandler(kind);
  const costBytes = handler.costBytes?.(request[kind]) ?? 0;
  if (state.auth.isEnabled) checkPermissions(state, request);
  if (!state.alarms.isEmpty) checkAlarms(state, request, { touchesData: handler.touchesData, costBytes });
  const overQuota = state.quota.hasRoomFor(costBytes) ? undefined : noSpaceAfter(state);
  let result: unknown;
  try {
    result = handler.apply(state, request[kind], { whole: request, index, hasClient });
  } catch (error) {
    throw clientError(error);
  }
  if (result instanceof Unfinished) return begin(finishSteps(result, overQuota));
  return overQuota?.(result) ?? result;
}

function* finishSteps(unfinished: Unfinished, overQuota: ((result: unknown) => never) | undefined): Steps<unknown> {
  try {
    const result = yield* unfinished.rest();
    return overQuota?.(result) ?? result;
  } catch (error) {
    throw clientError(error);
  }
}

/**
 * The entry is in the log, so it is applied even beyond the quota; but the client gets a NoSpace error.
 * @returns a function that throws this error after the entry was applied
 */
function noSpaceAfter({ store }: ReplicatedState): (result: unknown) => never {
  const before = store.currentRevision;
  return (result) => {
    // Nobody will read the result, so it must not delay a compaction.
    (result as Partial<OperationResult> | undefined)?.deferred?.reads.held.release();
    const createdRevision = store.currentRevision > before ? store.currentRevision : undefined;
    throw etcdError("NoSpace", { createdRevision });
  };
}

/** Permissions that the request's user needs while authentication is enabled. */
export function requiredPermissions(
  request: Partial<InternalRaftRequest>,
  lessor: ReplicatedState["lessor"],
): readonly RequiredPermission[] {
  const kind = kindOf(request);
  return kind === undefined ? [] : (findHandler(kind).permissions?.(request[kind], lessor) ?? []);
}

/** Checks permissions again at apply time, because they may have changed since the request was proposed. */
function checkPermissions({ auth, lessor }: ReplicatedState, request: InternalRaftRequest): void {
  const { username: user = "", authRevision: revision = 0 } = request.header ?? {};
  for (const permission of requiredPermissions(request, lessor)) auth.check({ user, revision }, permission);
}

/** Rejects the request if an alarm forbids it. An alarm that one member has raised applies to the whole cluster. */
function checkAlarms(
  { alarms, cluster }: ReplicatedState,
  request: InternalRaftRequest,
  { touchesData, costBytes }: { readonly touchesData: boolean; readonly costBytes: number },
): void {
  if (touchesData && alarms.isActive(AlarmType.CORRUPT)) throw etcdError("Corrupt");
  if (costBytes === 0 || !alarms.isActive(AlarmType.NOSPACE)) return;
  const { txn } = request;
  if (txn !== undefined && hasV34Members(cluster.version) && hasOnlyNestedPuts(txn)) return;
  throw etcdError("NoSpace");
}

/**
 * The log has a request that this program cannot apply: if it continued, its data would differ from that of other
 * members.
 */
class UnsupportedEntryError extends Error {
  override readonly name = "UnsupportedEntryError";
  readonly code = "unsupported-entry";

  /** `kind` is the request's name in InternalRaftRequest. */
  constructor(kind: string) {
    super(
      `Cannot apply a request of kind ${kind}, which this version does not support; this member cannot run in a cluster that uses it`,
    );
  }
}
