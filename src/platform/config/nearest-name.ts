import { distance } from "fastest-levenshtein";

/** Longer names get no suggestion, so that huge input cannot make the comparison slow. */
const comparedCharsMax = 100;

/** Returns the most similar known name, if one is within two edits or a third of the wrong name's length. */
export function nearestName(wrong: string, known: Iterable<string>): string | undefined {
  if (wrong.length > comparedCharsMax) return undefined;
  let nearest: string | undefined;
  let nearestEdits = Math.max(2, Math.floor(wrong.length / 3)) + 1;
  for (const name of known) {
    const edits = distance(wrong, name);
    if (edits >= nearestEdits) continue;
    nearest = name;
    nearestEdits = edits;
  }
  return nearest;
}
