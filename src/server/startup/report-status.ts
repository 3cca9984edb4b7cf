import { afterAbout, applianceVersion, type Clock, formatHexId, type Severity } from "../../platform/base/index.ts";
import type { SystemdNotify } from "../../platform/host/index.ts";
import type { Member } from "../core/index.ts";
import type { MemberTls } from "../process/index.ts";
import type { MemberConditions } from "./conditions/member-conditions.ts";

/** How often the status in `systemctl status` is updated. */
const intervalMs = 1_000;

export interface StatusSource {
  readonly member: Pick<Member, "id" | "header" | "raft" | "status" | "storage">;
  readonly conditions: Pick<MemberConditions, "list">;
  readonly tls: Pick<MemberTls, "listInvalidCertificates">;
  /** Whether clients are served. */
  isReady(): boolean;
}

/** Keeps the status line of the service manager current. */
export function reportStatus(
  source: StatusSource,
  { clock, notify }: { readonly clock: Clock; readonly notify: SystemdNotify },
): void {
  let reported = "";
  const report = (): void => {
    const line = statusLine(source);
    if (line !== reported) notify.status(line);
    reported = line;
    afterAbout(clock, intervalMs, report);
  };
  report();
}

/**
 * Formats systemd's status line: problems, role, leader, warnings, revision, database size and running release. After
 * an upgrade, the running release may differ from the installed one.
 */
export function statusLine({ member, conditions, tls, isReady }: StatusSource): string {
  const { raft } = member;
  // The line describes these two problems itself. Conditions have less detail, because anyone may request them.
  const found = conditions.list().filter(({ code }) => code !== "server-no-leader" && code !== "certificate-expired");
  const describe = (wanted: Severity): string[] =>
    found.filter(({ severity }) => severity === wanted).map(({ text }) => `${wanted.toUpperCase()}: ${text}`);
  const problems = [...tls.listInvalidCertificates(), ...describe("problem")];
  const size = (member.storage.sizeBytes / (1024 * 1024)).toFixed(1);
  const facts = [
    ...describe("warning"),
    `revision ${member.header().revision}`,
    `db ${size} MiB`,
    `version ${applianceVersion}`,
  ];
  if (raft.leader === 0n) return [...problems, describeNoLeader(member), ...facts].join(", ");
  const leader = `leader ${findName(member, raft.leader)}`;
  if (isReady()) return [...problems, raft.isLeader ? "leader" : "follower", leader, ...facts].join(", ");
  return [...problems, `catching up, at log entry ${raft.appliedIndex}`, leader, ...facts].join(", ");
}

function describeNoLeader(member: StatusSource["member"]): string {
  const voters = member.status.peers.filter(({ isLearner }) => !isLearner);
  const missing = voters.filter(({ id, isReachable }) => id !== member.id && !isReachable);
  if (2 * (voters.length - missing.length) > voters.length) return "no leader, waiting for an election";
  const reasons = missing.map(({ id, failure }) => `${findName(member, id)} (${explain(failure)})`);
  return `no leader, waiting for a quorum: needs ${reasons.sort().join(" or ")}`;
}

/** Rephrases common transport errors for an operator. */
function explain(failure = "no response yet"): string {
  if (failure.includes("ECONNREFUSED")) return "not running";
  if (/socket hang up|ECONNRESET/.test(failure))
    return "closes the connection: its log may name a rejected certificate";
  if (/cluster ID mismatch/i.test(failure)) return "rejects this member: it belongs to another cluster";
  return failure.replace(/^responded with \d+/, "rejects this member");
}

/** A member has no name before its first start. */
function findName({ status }: StatusSource["member"], id: bigint): string {
  const peer = status.peers.find((one) => one.id === id);
  return peer?.name || peer?.peerUrls[0] || formatHexId(id);
}
