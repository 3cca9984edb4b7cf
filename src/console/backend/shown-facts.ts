// Converts members and certificates to the types in contract.ts, for a member's console and for `etcdctl console`.
import { parseAlarm } from "../../admin/observe/alarms.ts";
import { etcdserverpb } from "../../wire/protobuf/index.ts";
import type {
  ConsoleAlarm,
  ConsoleCertificate,
  ConsoleCounters,
  ConsoleMember,
  ConsoleMemberStatus,
  ConsoleMembers,
} from "../contract.ts";

type StatusResponse = etcdserverpb.StatusResponse;

/** A member and its reported status. */
export interface QueriedMember extends Pick<ConsoleMember, "unqueried"> {
  readonly member: etcdserverpb.Member;
  readonly status?: StatusResponse;
  /** Why there is no status. */
  readonly failure?: string;
  readonly counters?: ConsoleCounters | undefined;
}

/**
 * Builds the member list for the page. Members may disagree about the leader briefly or during a partition, so the
 * leader is taken from the status with the highest term.
 */
export function toConsoleMembers(queried: readonly QueriedMember[]): Omit<ConsoleMembers, "mayAdminister"> {
  const statuses = queried.flatMap(({ status }) => status ?? []);
  const newestIndex = Math.max(0, ...statuses.map(({ raftIndex }) => Number(raftIndex)));
  const newest = statuses
    .filter(({ leader }) => leader !== 0n)
    .reduce<StatusResponse | undefined>(
      (best, status) => (best && best.raftTerm >= status.raftTerm ? best : status),
      undefined,
    );
  return {
    ...(newest !== undefined && { leaderId: String(newest.leader) }),
    alarms: listAlarms(statuses),
    members: queried.map(({ member, status, failure, unqueried, counters }) => {
      const { id, name, peerUrls, clientUrls, isLearner } = member;
      const isLeader = id === newest?.leader;
      return {
        id: String(id),
        name,
        peerUrls,
        clientUrls,
        isLearner,
        ...(status !== undefined && { status: toConsoleStatus(status, { isLeader, newestIndex }) }),
        ...(failure !== undefined && { failure }),
        ...(unqueried !== undefined && { unqueried }),
        ...(counters !== undefined && { counters }),
      };
    }),
  };
}

/** Every member reports the alarms of the cluster. One with a full disk adds an alarm that only it has. */
function listAlarms(statuses: readonly StatusResponse[]): ConsoleAlarm[] {
  const alarms = statuses
    .flatMap(({ errors }) => errors.flatMap((error) => parseAlarm(error) ?? []))
    .map(
      ({ memberId, alarm }): ConsoleAlarm => ({
        memberId: String(memberId),
        name: alarm === etcdserverpb.AlarmType.NOSPACE ? "NOSPACE" : "CORRUPT",
      }),
    );
  return [...new Map(alarms.map((alarm) => [`${alarm.name} ${alarm.memberId}`, alarm])).values()];
}

interface ClusterFacts {
  readonly isLeader: boolean;
  /** The highest raft index that any member has reported. */
  readonly newestIndex: number;
}

function toConsoleStatus(status: StatusResponse, { isLeader, newestIndex }: ClusterFacts): ConsoleMemberStatus {
  const { header, raftIndex, raftAppliedIndex, dbSizeQuota } = status;
  // Servers before 3.4 report no applied index, and those before 3.6 no quota.
  const applied = Number(raftAppliedIndex) || Number(raftIndex);
  return {
    isLeader,
    version: status.version,
    revision: String(header?.revision ?? 0),
    raftTerm: String(status.raftTerm),
    raftIndex: String(raftIndex),
    lagEntries: Math.max(0, newestIndex - applied),
    storeBytes: Number(status.dbSize),
    storeBytesInUse: Number(status.dbSizeInUse),
    ...(Number(dbSizeQuota) > 0 && { quotaBytes: Number(dbSizeQuota) }),
    errors: status.errors.filter((error) => parseAlarm(error) === undefined),
  };
}

export interface CertificateFacts extends Pick<ConsoleCertificate, "holder" | "kind" | "hosts"> {
  readonly end: Date;
  readonly isRevoked?: boolean;
}

const dayMs = 24 * 3_600_000;

export function toConsoleCertificate(
  { end, isRevoked = false, ...facts }: CertificateFacts,
  nowMs: number,
): ConsoleCertificate {
  const daysLeft = Math.floor((end.getTime() - nowMs) / dayMs);
  return { ...facts, end: end.toISOString(), daysLeft, isRevoked };
}
