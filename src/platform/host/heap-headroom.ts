// V8 counts new buffers towards the heap's limit, which it may set only 8 MB above the live objects. A server that
// moves large values then collects its whole heap several times a second, which takes up to half of its CPU time. So
// while full collections are frequent, the limit is raised. A quiet server keeps V8's, and with it less garbage.
import { constants, type PerformanceNodeEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";

/** More headroom would not help, because V8 collects after 64 MB of new buffers anyway. */
const headroomBytes = 64 << 20;
const frequentMs = 10_000;
/** Lower percentages, which result for large heaps, are not set. V8 itself picks a higher one if a heap grows fast. */
const growthPercentMin = 50;

/** The value for `--heap-growing-percent` after a full collection. 0 leaves the limit to V8. */
export function chooseGrowthPercent(intervalMs: number, liveBytes: number): number {
  const percent = Math.round((100 * headroomBytes) / liveBytes);
  return intervalMs < frequentMs && percent > growthPercentMin ? percent : 0;
}

export function adaptHeapHeadroom(): void {
  let lastMs = Number.NEGATIVE_INFINITY;
  new PerformanceObserver((list) => {
    for (const { detail, startTime } of list.getEntries() as PerformanceNodeEntry[]) {
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      const percent = chooseGrowthPercent(startTime - lastMs, getHeapStatistics().used_heap_size);
      setFlagsFromString(`--heap-growing-percent=${percent}`);
      lastMs = startTime;
    }
  }).observe({ type: "gc" });
}
