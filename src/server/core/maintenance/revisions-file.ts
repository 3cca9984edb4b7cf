// `member/REVISIONS` keeps the samples of periodic compaction across restarts. It may be missing or outdated: the next
// compaction is then later. Ages count only the time in which the member ran, so no wall clock can shorten a retention.
import { dirname } from "node:path";
import { type Disk, jsonMarker, MarkerFile, markerNames } from "../../../platform/base/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";

/** Oldest first. */
export type RevisionSamples = readonly (readonly [ageMs: number, revision: number])[];

export interface RevisionsFile {
  /** What the previous run has saved. */
  readonly restored: RevisionSamples;
  save(samples: RevisionSamples): Promise<void>;
}

const format = jsonMarker<RevisionSamples>((samples) =>
  samples.every(([ageMs, revision]) => Number.isFinite(ageMs) && Number.isSafeInteger(revision)),
);

export async function openRevisionsFile(disk: Disk, dirs: MemberDirs): Promise<RevisionsFile> {
  const file = new MarkerFile(disk, `${dirname(dirs.snap)}/${markerNames.revisions}`, format);
  const stored = await file.read();
  return { restored: typeof stored === "object" ? stored : [], save: (samples) => file.write(samples) };
}
