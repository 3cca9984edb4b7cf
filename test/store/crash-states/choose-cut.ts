// Chooses when the power is cut: mostly near a change of names, lengths or durability, as errors are unlikely
// elsewhere.
import type { Random } from "../../../src/platform/base/index.ts";
import type { FileOperation } from "./recorder/trace.ts";

const turningPointsPercent = 70;
/** Operations after a turning point that count as near it. */
const aroundMax = 3;

/** The index of the interrupted operation; after the last one, none is. */
export function chooseCut(operations: readonly FileOperation[], random: Random): number {
  if (random.below(100) >= turningPointsPercent) return random.below(operations.length + 1);
  const turns = operations.flatMap((operation, place) => (isTurn(operation) ? [place] : []));
  // A removal is as likely as a sync, however rare.
  const kinds = [...new Set(turns.map((place) => operations[place]!.kind))];
  const kind = kinds[random.below(kinds.length)];
  const places = turns.filter((place) => operations[place]!.kind === kind);
  const turn = places[random.below(places.length)] ?? 0;
  return Math.min(turn + random.below(aroundMax), operations.length);
}

function isTurn({ kind }: FileOperation): boolean {
  return kind !== "write" && kind !== "durable-write" && kind !== "sync-begins";
}
