// What doctor has learned from the servers.

import { canonicalHost, formatHostPort, parseDialAddress } from "../../platform/address/index.ts";
import type { Finding, MemberSetup } from "../../platform/base/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type { Hashes } from "../observe/hashes.ts";
import type { Metrics } from "../server-metrics.ts";

/** The responses of one server; a field is undefined if its request failed. */
export interface ServerFacts {
  readonly endpoint: string;
  readonly isEncrypted: boolean;
  readonly isProxy: boolean;
  /** Whether an appliance runs with `--cors=*`. */
  readonly allowsAnyOrigin?: boolean;
  readonly setup?: MemberSetup | undefined;
  /** The member ID, which is always undefined for a proxy. */
  readonly memberId: bigint | undefined;
  readonly status: etcdserverpb.StatusResponse | undefined;
  /** Why there is no status. */
  readonly failure: string | undefined;
  /** How the connection failed, if that shows the cause. */
  readonly silence: "refused" | "timeout" | "tls" | undefined;
  /** The error of a linearizable read; undefined if a quorum has confirmed it. */
  readonly readFailure: string | undefined;
  readonly members: readonly etcdserverpb.Member[] | undefined;
  /** The problems that the server reports about itself. */
  readonly conditions: readonly Finding[];
  readonly metrics: Metrics | undefined;
  /** How far the server's clock is ahead of this machine's. */
  readonly clockAheadMs: number | undefined;
  readonly certificateEnd: Date | undefined;
}

export type HashFacts = Hashes<Pick<ServerFacts, "endpoint" | "memberId">>;

export interface ClusterFacts {
  readonly now: Date;
  /** The endpoints that were queried. */
  readonly servers: readonly ServerFacts[];
  /** Undefined if no member responded. */
  readonly members: readonly etcdserverpb.Member[] | undefined;
  readonly alarms: readonly etcdserverpb.AlarmMember[] | undefined;
  /** Undefined if no hashes were requested. */
  readonly hashes: HashFacts | undefined;
}

export function hasCondition({ conditions }: ServerFacts, code: string): boolean {
  return conditions.some((condition) => condition.code === code);
}

/** A running server may return no status: a login needs a quorum, and a member serves no gRPC during a repair. */
export function isRunning({ status, metrics, conditions }: ServerFacts): boolean {
  return status !== undefined || metrics !== undefined || conditions.length > 0;
}

/** Returns undefined if neither the status nor the metrics are available. */
export function hasLeader({ status, metrics, isProxy }: ServerFacts): boolean | undefined {
  if (status !== undefined) return status.leader !== 0n;
  const gauge = isProxy ? undefined : metrics?.get("etcd_server_has_leader");
  return gauge === undefined ? undefined : gauge === 1;
}

export function hasQuorum({ servers }: Pick<ClusterFacts, "servers">): boolean {
  return servers.some(({ readFailure }) => readFailure === undefined);
}

/** A server that does not report its member ID is matched by its address. */
export function isMember({ memberId, endpoint, isProxy }: ServerFacts, member: etcdserverpb.Member): boolean {
  if (memberId !== undefined || isProxy) return memberId === member.id;
  const toAddress = (url: string): string => {
    const tcp = parseDialAddress(url);
    return tcp === undefined ? url.replace(/^\w+:\/\//, "") : formatHostPort(canonicalHost(tcp.host), tcp.port);
  };
  return member.clientUrls.some((url) => toAddress(url) === toAddress(endpoint));
}

export function nameMember({ members }: ClusterFacts, id: bigint): string {
  return members?.find((member) => member.id === id)?.name || id.toString(16);
}
