// The members with their status, and what follows from that. Pure functions.

import { urlHost } from "../../platform/address/index.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";

/** A member within this many entries of the leader counts as caught up. Under load the lag is never zero. */
const entriesBehindMax = 500;

export interface MemberReport {
  readonly id: bigint;
  readonly name: string;
  /** How messages name the member, such as "m1 (10.0.0.1)". */
  readonly shown: string;
  /** The host of the member's client URL or, before it has started, of its peer URL. */
  readonly host: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** The endpoint that responded; undefined if none did. */
  readonly endpoint: string | undefined;
  readonly status: etcdserverpb.StatusResponse | undefined;
  /** Why there is no status. */
  readonly failure: string | undefined;
}

/** Undefined unless all responding members agree on the leader. */
export function findLeader(members: readonly MemberReport[]): MemberReport | undefined {
  const ids = new Set(members.flatMap(({ status }) => (status ? [status.leader] : [])));
  return ids.size === 1 ? members.find(({ id }) => ids.has(id)) : undefined;
}

/** How messages name a member. */
export function describeMember({
  clientUrls,
  id,
  name: given,
  peerUrls,
}: Pick<MemberReport, "clientUrls" | "id" | "name" | "peerUrls">): Pick<MemberReport, "host" | "name" | "shown"> {
  const host = urlHost(clientUrls[0] ?? peerUrls[0]!);
  const name = given || id.toString(16);
  return { host, name, shown: `${name} (${host})` };
}

/** The members that do not respond, or else the lack of a leader; one line each. */
export function listOutages(members: readonly MemberReport[]): string[] {
  const silent = members.filter(({ status }) => status === undefined);
  if (silent.length > 0) return silent.map(({ shown, failure }) => `${shown}: ${failure}`);
  return findLeader(members) === undefined ? ["the members do not agree on a leader"] : [];
}

/** Reasons why changing the cluster is unsafe, one line each; empty if it is healthy. */
export function listProblems(members: readonly MemberReport[], alarms: readonly etcdserverpb.AlarmMember[]): string[] {
  const outages = listOutages(members);
  if (outages.length > 0) return outages;
  if (alarms.some(({ alarm }) => alarm === etcdserverpb.AlarmType.CORRUPT)) {
    return ["there is a CORRUPT alarm: stop the member whose data differs, if any, and run etcdctl alarm disarm first"];
  }
  const target = findLeader(members)!.status!.raftAppliedIndex;
  return members
    .map(({ shown, status }) => ({ shown, behind: target - status!.raftAppliedIndex }))
    .filter(({ behind }) => behind > entriesBehindMax)
    .map(({ shown, behind }) => `${shown} is ${behind} log entries behind`);
}

export function formatNames(all: readonly { readonly name: string }[]): string {
  return all.map(({ name }) => name).join(", ");
}
