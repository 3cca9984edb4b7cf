import type { Clock } from "../../../platform/base/index.ts";
import { Slicer } from "../../../platform/base/index.ts";
import { type RangeResult, type Steps, shapeInSteps, sortInSteps } from "../../../store/apply/index.ts";
import type { Found } from "../../../store/mvcc/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

/** Like `shapeRange`, for any number of key-values: in slices, with the event loop free in between. */
export function shapeLargeRange(request: etcdserverpb.RangeRequest, found: Found, clock: Clock): Promise<RangeResult> {
  return inSlices(shapeInSteps(request, found), new Slicer(clock));
}

/** A stable sort. */
export function sortInSlices<T>(
  items: readonly T[],
  slicer: Slicer,
  compare: (a: T, b: T) => number,
): Promise<readonly T[]> {
  return inSlices(sortInSteps(items, compare), slicer);
}

async function inSlices<Result>(steps: Steps<Result>, slicer: Slicer): Promise<Result> {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    if (slicer.isDue) await slicer.pause();
  }
}
