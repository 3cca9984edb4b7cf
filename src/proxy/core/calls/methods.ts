// Classifies each RPC: whether it is read-only, and what happens to it when its member stalls.
import { type ConnectionUse, chooseStallAction } from "../../../client/policy/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";

const { AlarmAction, AlarmRequest, DowngradeAction, DowngradeRequest, TxnRequest } = etcdserverpb;

/**
 * "read": may be retried. "write": never retried once a member may have received it. "depends": decided by the message.
 * "watch" and "renewals": streams that can resume on another member.
 */
type MethodKind = "read" | "write" | "depends" | "watch" | "renewals";

interface MethodAccess {
  readonly kind: MethodKind;
  /**
   * Decides whether a message of a "depends" method only reads.
   * @throws {ProtobufError}
   */
  readonly isRead?: (message: Buffer) => boolean;
}

export interface ProxiedMethod extends MethodAccess {
  readonly use: Pick<ConnectionUse, "kind" | "onStall" | "isCandidate">;
  readonly needsLeader: boolean;
}

const KV = services["etcdserverpb.KV"];
const Lease = services["etcdserverpb.Lease"];
const Maintenance = services["etcdserverpb.Maintenance"];
const Auth = services["etcdserverpb.Auth"];
const Election = services["v3electionpb.Election"];

const reads: readonly { readonly path: string }[] = [
  KV.Range,
  KV.RangeStream,
  Lease.LeaseTimeToLive,
  Lease.LeaseLeases,
  services["etcdserverpb.Cluster"].MemberList,
  Maintenance.Status,
  Maintenance.Hash,
  Maintenance.HashKV,
  Maintenance.Snapshot,
  Auth.AuthStatus,
  Auth.Authenticate,
  Auth.UserGet,
  Auth.UserList,
  Auth.RoleGet,
  Auth.RoleList,
  Election.Leader,
  Election.Observe,
  ...Object.values(services["grpc.health.v1.Health"]),
];

function dependsOn(isRead: (message: Buffer) => boolean): MethodAccess {
  return { kind: "depends", isRead };
}

const accessByPath = new Map<string, MethodAccess>([
  ...reads.map(({ path }) => [path, { kind: "read" }] as const),
  [services["etcdserverpb.Watch"].Watch.path, { kind: "watch" }],
  [Lease.LeaseKeepAlive.path, { kind: "renewals" }],
  [KV.Txn.path, dependsOn((message) => isReadTxn(TxnRequest.decode(message)))],
  [Maintenance.Alarm.path, dependsOn((message) => AlarmRequest.decode(message).action === AlarmAction.GET)],
  [
    Maintenance.Downgrade.path,
    dependsOn((message) => DowngradeRequest.decode(message).action === DowngradeAction.VALIDATE),
  ],
]);

const candidates: readonly string[] = [Election.Campaign.path, services["v3lockpb.Lock"].Lock.path];
/** These wait for other clients, so their silence is normal. */
const waiting = [...candidates, Election.Observe.path, services["grpc.health.v1.Health"].Watch.path];

function chooseUse(path: string, kind: MethodKind): ProxiedMethod["use"] {
  if (kind === "watch") return { kind: "stream", onStall: "move" };
  if (waiting.includes(path)) return { kind: "stream", onStall: "fail", isCandidate: candidates.includes(path) };
  const isMaintenance = path !== Maintenance.Status.path && chooseStallAction(path, { failsOnStall: true }) === "wait";
  if (isMaintenance) return { kind: "call", onStall: "wait" };
  return { kind: "call", onStall: kind === "read" || kind === "renewals" ? "move" : "fail" };
}

function classify(path: string): ProxiedMethod {
  const access = accessByPath.get(path) ?? { kind: "write" };
  return { ...access, use: chooseUse(path, access.kind), needsLeader: path === Maintenance.MoveLeader.path };
}

const allMethods = Object.values(services).flatMap((service) => Object.values<MethodDescriptor>(service));
/** Methods are matched by their exact path, because every server interprets that spelling the same way. */
const known = new Map(allMethods.map(({ path }) => [path, classify(path)]));
const write = classify("");

/** Classifies a method. Every unlisted path counts as a write, including methods that this release does not know. */
export function methodAt(path: string): ProxiedMethod {
  return known.get(path) ?? write;
}

const singleRequestPaths: ReadonlySet<string> = new Set(
  allMethods.filter(({ requestStream }) => !requestStream).map(({ path }) => path),
);

/** False for methods with a stream of requests, and for unknown ones. */
export function takesSingleRequest(path: string): boolean {
  return singleRequestPaths.has(path);
}

function isReadTxn({ success, failure }: etcdserverpb.TxnRequest): boolean {
  return [...success, ...failure].every(
    ({ requestRange, requestPut, requestDeleteRange, requestTxn }) =>
      requestPut === undefined &&
      requestDeleteRange === undefined &&
      (requestTxn === undefined ? requestRange !== undefined : isReadTxn(requestTxn)),
  );
}
