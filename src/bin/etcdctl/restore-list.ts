// `etcdctl restore --list`: the points that can be restored.
import { formatTime } from "../../admin/backup/revision-at-time.ts";
import type { Span } from "../../admin/backup/spans.ts";
import { listPoints } from "../../admin/restore/list-points.ts";
import { badArguments, type CliInvocation, openOutcome } from "../../platform/cli/index.ts";
import { readBackupLookup } from "./restore-options.ts";

export async function listRestorePoints(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0 || ["latest", "revision", "at", "like", "prepare"].some((name) => flags.isGiven(name))) {
    throw badArguments("--list restores nothing, and accepts no --latest, --revision, --at, --like, --prepare or file");
  }
  const { reporter, isJson, finish } = openOutcome(invocation);
  const sources = (await listPoints(readBackupLookup(invocation))).filter(({ spans }) => spans.length > 0);
  const lines = sources.flatMap(({ place, spans }) => [`${place}:`, ...spans.toReversed().map(formatSpan)]);
  if (!isJson) reporter.info(lines.join("\n") || "There are no backups.");
  const points = sources.flatMap(({ place, spans }) =>
    spans.toReversed().map(({ backup, lastRevision, untilMs }) => ({
      place,
      backup: backup.name,
      takenAt: formatTime(backup.takenAtMs),
      revision: backup.revision,
      lastRevision,
      until: untilMs === undefined ? undefined : formatTime(untilMs),
      isVerified: backup.marker === undefined,
    })),
  );
  finish(false, { points });
}

function formatSpan({ backup: { takenAtMs, revision, marker, divergedAt }, lastRevision, untilMs }: Span): string {
  const facts = [
    lastRevision === revision ? `revision ${revision}` : `revisions ${revision} to ${lastRevision}`,
    untilMs === undefined ? [] : `recorded until ${formatTime(untilMs)}`,
    marker ?? [],
    divergedAt === undefined ? [] : "of another history",
  ];
  return `  ${formatTime(takenAtMs)}  ${facts.flat().join(", ")}`;
}
