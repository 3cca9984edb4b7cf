// Checks every call before its handler runs. Clients send with each call:
//
//   hasleader: true            reject the call without a leader; end a stream on leader loss (WithRequireLeader)
//   client-api-version: 3.5    counted, so that operators see which clients there are
//   token                      the token from Authenticate: see `call-credentials.ts`

import { type EtcdError, etcdError } from "../../platform/base/index.ts";
import type { Counter, EtcdMetrics } from "../../platform/host/index.ts";
import type { ServerCall, ServiceMethod } from "../../wire/grpc/index.ts";
import { type etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { requiredPermission } from "./access.ts";
import { identify, tokenIn } from "./call-credentials.ts";

const { Range } = services["etcdserverpb.KV"];
const { Snapshot, Status } = services["etcdserverpb.Maintenance"];
/**
 * A learner has a copy of the data but no vote, and may be far behind. It serves its own status, its own data, and
 * snapshots (etcd: isRPCSupportedForLearner). Range depends on the request: see `checkRangeOnLearner`.
 */
const servedByLearners: ReadonlySet<string> = new Set([Range.path, Status.path, Snapshot.path]);

/**
 * The maximum number of client versions with their own metric label. Clients can send any text as their version, so
 * further versions are counted as "unknown".
 */
const clientVersionsMax = 100;

interface GateDeps {
  readonly member: Pick<Member, "status" | "raft" | "leadership"> & {
    readonly users: Pick<Member["users"], "isAuthEnabled" | "identify" | "whenKnown" | "check">;
  };
  readonly metrics: Pick<EtcdMetrics, "etcd_server_client_requests_total">;
}

/**
 * Applies the checks that all methods share, before the handler runs: whether a learner may serve the method, whether
 * there is a leader if the client requires one, and whether the caller has the method's permission.
 */
export class Gate {
  readonly #deps: GateDeps;
  readonly #counters = { unary: new Map<string, Counter>(), stream: new Map<string, Counter>() };

  constructor(deps: GateDeps) {
    this.#deps = deps;
  }

  /** @returns why the call is rejected; undefined if it may proceed */
  findRejection(method: Pick<ServiceMethod, "path" | "kind">, metadata: ServerCall["metadata"]): EtcdError | undefined {
    const { member } = this.#deps;
    if (member.status.isLearner && !servedByLearners.has(method.path)) {
      return etcdError("NotSupportedForLearner");
    }
    const kind = method.kind === "unary" ? "unary" : "stream";
    this.#count(kind, metadata.get("client-api-version") ?? "unknown");
    return this.#lacksLeader(metadata) && !member.leadership.earlyElection.isRunning
      ? etcdError("NoLeader")
      : undefined;
  }

  #lacksLeader(metadata: ServerCall["metadata"]): boolean {
    return this.#deps.member.raft.leader === 0n && requiresLeader(metadata);
  }

  /**
   * Ends a stream whose client requires a leader when the member has had none for some time, so that the client fails
   * over to another member.
   */
  abortOnLeaderLoss(call: Pick<ServerCall, "metadata" | "abort" | "onOver">): void {
    if (!requiresLeader(call.metadata)) return;
    call.onOver(this.#deps.member.leadership.loss.onLoss(() => call.abort(etcdError("NoLeader"))));
  }

  /**
   * Resolves when the call may be served; undefined if it need not wait. See `EarlyElection` and
   * `MemberUsers.whenKnown`. @throws {EtcdError} NoLeader
   */
  whenReady(call: Pick<ServerCall, "metadata">): Promise<unknown> | undefined {
    if (!this.#lacksLeader(call.metadata)) return this.#whenKnown(call);
    return this.#deps.member.leadership.earlyElection.hold().then((hasLeader) => {
      if (!hasLeader) throw etcdError("NoLeader");
      return this.#whenKnown(call);
    });
  }

  #whenKnown({ metadata }: Pick<ServerCall, "metadata">): Promise<unknown> | undefined {
    const { users } = this.#deps.member;
    return users.isAuthEnabled ? users.whenKnown(tokenIn(metadata)) : undefined;
  }

  /** @throws {EtcdError} if the caller may not use the method, whatever the request */
  admit(method: ServiceMethod, call: ServerCall): void {
    const { users } = this.#deps.member;
    const need = users.isAuthEnabled ? requiredPermission(method) : undefined;
    if (need !== undefined) users.check(identify({ users }, call), need);
  }

  #count(kind: "unary" | "stream", version: string): void {
    const counters = this.#counters[kind];
    let counter = counters.get(version);
    if (counter === undefined) {
      const shown = counters.size < clientVersionsMax ? version : "unknown";
      counter = this.#deps.metrics.etcd_server_client_requests_total.labels(kind, shown);
      if (shown === version) counters.set(version, counter);
    }
    counter.inc();
  }
}

function requiresLeader(metadata: ServerCall["metadata"]): boolean {
  return metadata.get("hasleader") === "true";
}

/** @throws {EtcdError} NotSupportedForLearner, for a linearizable read */
export function checkRangeOnLearner(
  { isLearner }: Pick<Member["status"], "isLearner">,
  { serializable }: etcdserverpb.RangeRequest,
): void {
  if (isLearner && !serializable) throw etcdError("NotSupportedForLearner");
}
