import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { keyGroups } from "./key-groups.ts";
import { otherGroups } from "./other-groups.ts";

export const groups = { ...keyGroups, ...otherGroups };

/** Two to four different groups. */
export function drawGroups(seed: number): string[] {
  const random = new SeededRandom(seed);
  const names = Object.keys(groups);
  return Array.from({ length: 2 + random.below(3) }, () => names.splice(random.below(names.length), 1)[0]!);
}

/** It does not depend on the round's other groups, so that one group can be repeated alone. */
export function groupSeed(seed: number, name: string): number {
  return [...name].reduce((hash, letter) => Math.imul(hash ^ letter.charCodeAt(0), 0x01000193), seed);
}
