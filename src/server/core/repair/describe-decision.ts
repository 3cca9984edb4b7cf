// The texts of a decision, for the log, the status line, doctor and `--check-config`.
import { dirname } from "node:path";
import { type DataCondition, humanBytes, markerNames, shellQuote } from "../../../platform/base/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import type { DataFault } from "./data-fault.ts";
import type { LocalFacts, Obstacle, Remedy } from "./facts.ts";
import { formatNames } from "./survey.ts";

/** `action` is what `remedy` describes, unless that is only advice. */
export type DataStatus = Omit<DataCondition, "repairs"> & { readonly action?: Remedy };

export const restoreRemedy = "restore a backup: etcdctl restore --latest";

interface RemedyContext {
  readonly others: DataFault["peers"];
  readonly name: string;
  readonly dirs: MemberDirs;
}

export function describeFaults({ log, backend }: Pick<LocalFacts, "log" | "backend">): string {
  return [...new Set([log, backend].flatMap((part) => ("cause" in part ? part.cause : [])))].join("; ");
}

export function describeObstacle(
  { kind, obstacle: { reason, remedy } }: { readonly kind: "run" | "wait" | "refuse"; readonly obstacle: Obstacle },
  context: RemedyContext & LocalFacts,
): DataStatus {
  const { log } = context;
  const cause = describeFaults(context);
  // The remedy is a text in a mixed cluster that cannot elect a leader without this member.
  const last = remedy.kind === "start" ? remedy.otherwise : remedy;
  const isCuttable = log.kind === "damaged" && log.opens && (last.kind === "accept-loss" || last.kind === "text");
  const note = isCuttable ? "; with ETCD_AUTO_REPAIR=false, a member always cuts off a damaged end of its WAL" : "";
  const text = formatRemedy(remedy, context) + note;
  const advice = { remedy: text, action: remedy };
  if (remedy.kind === "allow-repairs") return { state: "failing-disk", detail: `${reason}: ${cause}`, ...advice };
  const waiting = remedy.kind === "enable-repair" || remedy.kind === "choose-history" ? "diverged" : "repairing";
  return {
    state: kind === "wait" ? waiting : "damaged",
    detail: [cause, reason].filter(Boolean).join("; "),
    ...advice,
  };
}

export function formatRemedy(remedy: Remedy, context: RemedyContext): string {
  const { name, dirs } = context;
  const quote = (marker: string): string => shellQuote(`${dirname(dirs.snap)}/${marker}`);
  switch (remedy.kind) {
    case "text":
      return remedy.text;
    case "upgrade":
      return "install the release that wrote it, or a later one";
    case "rejoin":
      return "remove its data directory, and add it as a new member";
    case "retry":
      return "check its disk space and its connection to the other members, and run: systemctl restart etcd";
    case "restart":
      return "rebuild its backend: systemctl restart etcd";
    case "replace":
      return `replace the member: systemctl stop etcd && ${formatReplaceCommand(context)}`;
    case "choose-history":
      return [
        `save its writes, which may exist nowhere else: on ${name}, run: ${formatSalvageCommand(dirs, "newer.db")}`,
        `then, to keep the majority's history, run there: ${formatReplaceCommand(context)}`,
        `or, to keep this member's and drop what the others have written since, run there: etcdctl restore newer.db`,
        `and on each other member: etcdctl restore --like ${name}`,
        `or, if the others are lost for good, run there: rm ${quote(markerNames.conflict)} && systemctl restart etcd && etcdctl cluster recover`,
      ].join("; ");
    case "replace-or-salvage":
      return `if other members have a quorum, ${formatRemedy({ kind: "replace" }, context)}; otherwise ${formatRemedy({ kind: "salvage", at: undefined }, context)}`;
    case "allow-repairs":
      return `change the disk and ${formatRemedy({ kind: "replace" }, context)}; or allow further repairs: rm ${quote(markerNames.repairs)} && systemctl restart etcd`;
    case "enable-repair":
      return "set ETCD_AUTO_REPAIR=true, and run: systemctl restart etcd";
    case "doctor":
      return "fix the faults of the other members: etcdctl doctor --cluster";
    case "free-space":
      return `make sure that ${humanBytes(remedy.bytes)} are free on the disk of ${dirs.store}`;
    case "start":
      return `start ${formatNames(remedy.members)}; if that is impossible, ${formatWithoutSilent(remedy.otherwise, context)}`;
    case "accept-loss":
      return `${formatUpgrade(remedy)}continue without any writes after log index ${remedy.index} that cannot be read: on ${name}, run: touch ${quote(markerNames.acceptLoss + remedy.index)}`;
    case "recover":
      return `continue without the other members and any writes after log index ${remedy.index}: on ${formatNames([remedy.at])}, run: etcdctl cluster recover`;
    case "salvage":
      return `${formatSalvage(remedy, context)}; or ${restoreRemedy}`;
  }
}

/** This member's list may be outdated or incomplete, so the silent members may have left a cluster that is healthy. */
function formatWithoutSilent(remedy: Remedy, context: RemedyContext): string {
  if (remedy.kind === "replace") return formatRemedy(remedy, context);
  const replace = formatRemedy({ kind: "replace" }, { ...context, others: [] });
  return `but the cluster has a quorum with other members, ${replace}; without a quorum, ${formatRemedy(remedy, context)}`;
}

function formatUpgrade({ outdated }: Remedy & { readonly kind: "accept-loss" }): string {
  if (outdated.length === 0) return "";
  return `install this release on ${formatNames(outdated)} and restart etcd there, or revisions may be used again; then `;
}

function formatSalvage({ at }: Remedy & { readonly kind: "salvage" }, { name, dirs, others }: RemedyContext): string {
  const intent = "salvage the undamaged keys, with a list of the lost ones";
  // Only the member itself knows its directories.
  if (at !== undefined)
    return `${intent}: on ${formatNames([at])}, run the command that "systemctl status etcd" shows there`;
  const note = others.length === 0 ? "" : " (if members are lost, name the remaining ones with --initial-cluster)";
  return `${intent}: on ${name}, run: ${formatSalvageCommand(dirs, "salvaged.db")} && etcdctl restore salvaged.db${note}`;
}

function formatSalvageCommand(dirs: MemberDirs, file: string): string {
  const member = dirname(dirs.snap);
  const walFlag = dirs.wal === `${member}/wal` ? "" : ` --wal-dir ${shellQuote(dirs.wal)}`;
  return `systemctl stop etcd && etcdutl snapshot salvage ${shellQuote(dirname(member))} ${file}${walFlag}`;
}

function formatReplaceCommand({ name, others }: RemedyContext): string {
  const endpoints = others.flatMap(({ clientUrls = [] }) => clientUrls).join() || "<client URL of another member>";
  return `etcdctl init --replace ${name} --endpoints ${endpoints}`;
}
