import { type Finding, isDataProblem } from "../../platform/base/index.ts";
import { finding } from "./catalog.ts";
import { type ClusterFacts, hasLeader, hasQuorum, isMember, isRunning } from "./facts.ts";

const about = "cluster";

/** One confirmed read proves a quorum. Its loss is reported only if no running member has a leader. */
export function examineQuorum(facts: ClusterFacts): Finding {
  const { members = [], servers } = facts;
  if (hasQuorum(facts)) {
    const leaders = new Set(servers.flatMap(({ status }) => status?.leader || []));
    if (leaders.size > 1) return finding("leader-mismatch", about);
    return finding("quorum-ok", about, { isUnanimous: servers.every((server) => hasLeader(server)) });
  }
  const running = servers.filter((server) => isRunning(server) && !server.isProxy);
  const reason = (running[0] ?? servers[0])?.readFailure ?? "no endpoint";
  const voters = members.filter(({ isLearner }) => !isLearner);
  const silent = voters.filter((member) => !running.some((server) => isMember(server, member)));
  // A member that is out of service has no leader, even if the others have one.
  const inService = running.filter(({ status, conditions }) => status !== undefined || !conditions.some(isDataProblem));
  if (silent.length === voters.length || inService.length === 0 || inService.some((one) => hasLeader(one) !== false)) {
    return finding("quorum-unknown", about, { reason });
  }
  return finding("quorum-lost", about, {
    reason,
    silent: silent.map(({ name, id }) => name || id.toString(16)).sort(),
    isMajorityRunning: 2 * silent.length < voters.length,
  });
}
