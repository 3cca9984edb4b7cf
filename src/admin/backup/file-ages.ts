import type { WallMs } from "../../platform/base/index.ts";

const dayMs = 86_400_000;

/**
 * The ages by which a retention may remove a series of files. A clock that has jumped looks like a long pause between
 * two files, so the longest pause since a file counts only as the median one. After a real pause, the files before it
 * therefore stay for up to one more retention period.
 * @param timesMs - when the files were written, in the reverse order of their creation
 */
export function estimateAgesMs(nowMs: WallMs, timesMs: readonly WallMs[]): number[] {
  let laterMs = nowMs;
  // A file that is dated after its successor counts as equally old.
  const pausesMs = timesMs.map((atMs) => {
    const pauseMs = Math.max(0, laterMs - atMs);
    laterMs -= pauseMs;
    return pauseMs;
  });
  // The added day keeps a single pause from being its own median.
  const medianMs = [...pausesMs, dayMs].sort((a, b) => a - b)[pausesMs.length >> 1]!;
  let [totalMs, longestMs] = [0, medianMs];
  return pausesMs.map((pauseMs, at) => {
    totalMs += pauseMs;
    longestMs = Math.max(longestMs, pauseMs);
    return Math.min(totalMs - longestMs + medianMs, Math.abs(nowMs - timesMs[at]!));
  });
}
