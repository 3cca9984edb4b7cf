export const raiseStep = 1_000_000_000;

/**
 * The revision at which a cluster continues after it may have lost acknowledged writes. It is far above all known ones,
 * so that no client has seen it. It is rounded to a multiple of the step, so that members which raise their revisions
 * separately agree.
 */
export function raisedAbove(highest: number): number {
  return Math.ceil((highest + raiseStep / 2) / raiseStep) * raiseStep;
}
