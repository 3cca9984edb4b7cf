// Decides which segments garbage collection rewrites next.

/** The statistics of a segment that decide whether it is rewritten. */
export interface SegmentUse {
  readonly liveBytes: number;
  readonly liveRecords: number;
  readonly deadBytes: number;
  readonly isSealed: boolean;
}

export interface RewritePolicy<Segment> {
  /** The segment that receives appends. */
  readonly active: Segment | undefined;
  readonly segmentBytes: number;
  readonly recordsMax: number;
}

/**
 * Dead bytes may reach this share of the live ones. Above it some segment is at least a third dead, so a rewrite copies
 * at most two bytes for each one that it frees.
 */
const garbageShareMax = 0.5;
/** Less garbage than this share of a segment is not worth a rewrite. */
const garbageSegmentsMin = 1 / 8;
/** Neighbours below this share of a segment join a rewrite, so that small files do not accumulate. */
const smallSegmentShare = 1 / 4;

/** Dead bytes per live byte. */
export function garbageShare(segments: readonly SegmentUse[]): number {
  return sum(segments, "deadBytes") / Math.max(1, sum(segments, "liveBytes"));
}

/** The adjacent segments to rewrite as one; empty if none is worth it. */
export function chooseRewrite<Segment extends SegmentUse>(
  segments: readonly Segment[],
  policy: RewritePolicy<Segment>,
): Segment[] {
  const idle = segments.filter((segment) => segment !== policy.active);
  const dead = idle.find(({ liveRecords }) => liveRecords === 0);
  if (dead !== undefined) return [dead];
  const isWasteful =
    garbageShare(segments) > garbageShareMax && sum(segments, "deadBytes") >= garbageSegmentsMin * policy.segmentBytes;
  // An unsealed segment from an earlier process is rewritten too, because its heads take memory.
  const chosen = isWasteful
    ? segments.reduce((worst, segment) => (garbageShare([segment]) > garbageShare([worst]) ? segment : worst))
    : idle.find(({ isSealed }) => !isSealed);
  return chosen === undefined ? [] : withSmallNeighbours(segments, { chosen, ...policy });
}

export function withSmallNeighbours<Segment extends SegmentUse>(
  segments: readonly Segment[],
  { chosen, active, segmentBytes, recordsMax }: RewritePolicy<Segment> & { readonly chosen: Segment },
): Segment[] {
  const run = [chosen];
  const fits = (segment: Segment | undefined): boolean =>
    segment !== undefined &&
    segment !== active &&
    segment.liveBytes < smallSegmentShare * segmentBytes &&
    sum(run, "liveBytes") + segment.liveBytes <= segmentBytes &&
    sum(run, "liveRecords") + segment.liveRecords <= recordsMax;
  const place = segments.indexOf(chosen);
  for (let at = place - 1; fits(segments[at]); at--) run.unshift(segments[at]!);
  for (let at = place + 1; fits(segments[at]); at++) run.push(segments[at]!);
  return run;
}

function sum(segments: readonly SegmentUse[], field: "liveBytes" | "liveRecords" | "deadBytes"): number {
  return segments.reduce((total, segment) => total + segment[field], 0);
}
