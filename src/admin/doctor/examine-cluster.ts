// Findings about the cluster as a whole. Pure functions.
import { type Finding, isDataProblem } from "../../platform/base/index.ts";
import { needsLogin } from "../observe/members.ts";
import { findRelease } from "../server-metrics.ts";
import { finding } from "./catalog.ts";
import { examineData } from "./examine-data.ts";
import {
  type ClusterFacts,
  hasCondition,
  hasLeader,
  hasQuorum,
  isMember,
  isRunning,
  type ServerFacts,
} from "./facts.ts";

const aboutCluster = "cluster";

export function examineCluster(facts: ClusterFacts): Finding[] {
  return [
    ...examineIdentity(facts),
    examineQuorum(facts),
    ...examineMembers(facts),
    ...examineData(facts),
    ...examineCompaction(facts),
    ...examineVersions(facts),
    ...examineClocks(facts),
  ];
}

/** More members make writes slower without more safety (etcd's FAQ). */
const votersMax = 7;

function examineMembers({ members, servers }: ClusterFacts): Finding[] {
  if (members === undefined) return [];
  const findings: Finding[] = [];
  const voters = members.filter(({ isLearner }) => !isLearner);
  const tolerated = Math.floor((voters.length - 1) / 2);
  if (voters.length === 1) {
    findings.push(finding("voters-single", aboutCluster));
  } else if (voters.length % 2 === 0) {
    findings.push(finding("voters-even", aboutCluster, { voters: voters.length, tolerated }));
  } else if (voters.length > votersMax) {
    findings.push(
      finding("voters-too-many", aboutCluster, { voters: voters.length, quorum: tolerated + 1, limit: votersMax }),
    );
  } else findings.push(finding("voters-ok", aboutCluster, { voters: voters.length, tolerated }));
  for (const { name, id, peerUrls } of members) {
    if (name !== "") continue;
    findings.push(finding("member-unstarted", aboutCluster, { memberId: id.toString(16), peerUrls }));
  }
  const responding = servers.filter(({ status, failure }) => status !== undefined || needsLogin(failure)).length;
  // A member that has never started has no endpoint to query.
  const started = members.filter(({ name }) => name !== "").length;
  if (responding < started && responding === servers.length) {
    // The machine of a proxy usually has no certificate with which its programs could reach the members.
    const isProxied = servers.every(({ isProxy }) => isProxy);
    const skipped = isProxied ? { skipped: started, isProxied } : { skipped: started - responding };
    findings.push(finding("members-not-queried", aboutCluster, { ...skipped, members: started }));
  }
  return findings;
}

/**
 * Detects endpoints of different clusters. This is the worst finding: clients that use them all read and write
 * different data.
 */
function examineIdentity({ servers }: ClusterFacts): Finding[] {
  const endpoints = new Map<string, string[]>();
  for (const { endpoint, status } of servers) {
    const id = status?.header?.clusterId.toString(16);
    if (id !== undefined) endpoints.set(id, [...(endpoints.get(id) ?? []), endpoint]);
  }
  if (endpoints.size <= 1) return [];
  const clusters = [...endpoints].map(([id, those]) => ({ id, endpoints: those }));
  return [finding("cluster-id-mismatch", aboutCluster, { clusters })];
}

/** A client such as Kubernetes may compact instead, so a cluster that has ever been compacted is not reported. */
function examineCompaction({ servers }: ClusterFacts): Finding[] {
  const reporting = servers.filter(({ setup, metrics }) => setup !== undefined && metrics !== undefined);
  const isCompacted = ({ setup, metrics }: ServerFacts): boolean =>
    setup!.autoCompaction.retention !== "0" || (metrics!.get("etcd_debugging_mvcc_compact_revision") ?? 0) > 0;
  return reporting.length === 0 || reporting.some(isCompacted) ? [] : [finding("compaction-missing", aboutCluster)];
}

function examineVersions({ servers }: ClusterFacts): Finding[] {
  const versions = [...new Set(servers.flatMap(({ status }) => status?.version ?? []))].sort();
  if (versions.length === 0) return [];
  const releases = [...new Set(servers.flatMap(({ metrics }) => (metrics && findRelease(metrics)) ?? []))].sort();
  if (versions.length === 1 && releases.length > 1) {
    return [finding("versions-mixed", aboutCluster, { versions: releases.map((release) => `appliance ${release}`) })];
  }
  if (versions.length === 1) return [finding("versions-ok", aboutCluster, { version: versions[0]! })];
  // Upstream members work together only up to one minor version apart: a larger difference means that some are
  // appliances.
  return [finding("versions-mixed", aboutCluster, { versions })];
}

/** Clocks are reported in whole seconds, so smaller differences are not visible. */
const clockSkewMsMax = 2_000;

function examineClocks({ servers }: ClusterFacts): Finding[] {
  const reporting = servers.filter(
    (server): server is ServerFacts & { clockAheadMs: number } => server.clockAheadMs !== undefined,
  );
  // Servers that do not respond at all are reported elsewhere.
  const responding = servers.filter(({ status }) => status !== undefined).length;
  if (reporting.length < responding || reporting.length === 0) {
    return [finding("clocks-unknown", aboutCluster)];
  }
  const ahead = reporting.map(({ clockAheadMs }) => clockAheadMs);
  const skewMs = Math.max(...ahead.map(Math.abs), Math.max(...ahead) - Math.min(...ahead));
  const outliers = servers.filter((server) => hasCondition(server, "clock-differs"));
  if (skewMs <= clockSkewMsMax) return outliers.length > 0 ? [] : [finding("clocks-ok", aboutCluster)];
  const furthest = reporting.reduce((a, b) => (Math.abs(b.clockAheadMs) > Math.abs(a.clockAheadMs) ? b : a));
  // If doctor runs on the machine with the wrong clock, all other clocks seem wrong, so they are not reported.
  if (outliers.length > 0 && !outliers.includes(furthest)) return [];
  return [finding("clock-skew", aboutCluster, { endpoint: furthest.endpoint, aheadMs: furthest.clockAheadMs })];
}

/** One successful linearizable read proves a quorum. A loss is reported only if no running member has a leader. */
function examineQuorum(facts: ClusterFacts): Finding {
  const { members = [], servers } = facts;
  if (hasQuorum(facts)) {
    const leaders = new Set(servers.flatMap(({ status }) => status?.leader || []));
    if (leaders.size > 1) return finding("leader-mismatch", aboutCluster);
    return finding("quorum-ok", aboutCluster, { isUnanimous: servers.every((server) => hasLeader(server)) });
  }
  const running = servers.filter((server) => isRunning(server) && !server.isProxy);
  const reason = (running[0] ?? servers[0])?.readFailure ?? "no endpoint";
  const voters = members.filter(({ isLearner }) => !isLearner);
  const silent = voters.filter((member) => !running.some((server) => isMember(server, member)));
  // A member that is out of service has no leader, even if the others have one.
  const inService = running.filter(({ status, conditions }) => status !== undefined || !conditions.some(isDataProblem));
  if (silent.length === voters.length || inService.length === 0 || inService.some((one) => hasLeader(one) !== false)) {
    return finding("quorum-unknown", aboutCluster, { reason });
  }
  return finding("quorum-lost", aboutCluster, {
    reason,
    silent: silent.map(({ name, id }) => name || id.toString(16)).sort(),
    isMajorityRunning: 2 * silent.length < voters.length,
  });
}
