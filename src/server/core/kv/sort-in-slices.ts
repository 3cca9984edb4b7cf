import type { Slicer } from "../../../platform/base/index.ts";
import { sortInSteps } from "../../../store/apply/index.ts";

/** A stable sort, with the event loop free in between. */
export async function sortInSlices<T>(
  items: readonly T[],
  slicer: Slicer,
  compare: (a: T, b: T) => number,
): Promise<readonly T[]> {
  for (const steps = sortInSteps(items, compare); ;) {
    const { done, value } = steps.next();
    if (done) return value;
    if (slicer.isDue) await slicer.pause();
  }
}
