import type { Clock } from "../../platform/base/index.ts";
import { pieceBytes, turnMs } from "./limits.ts";

/** Joins short strings into pieces of about `pieceBytes`, yielding to the event loop periodically. */
export async function* textInTurns(texts: Iterable<string>, clock: Clock): AsyncGenerator<string> {
  let text = "";
  let sinceMs = clock.monotonicMs();
  for (const piece of texts) {
    text += piece;
    if (text.length >= pieceBytes) {
      yield text;
      text = "";
    }
    if (clock.monotonicMs() - sinceMs < turnMs) continue;
    await clock.yield();
    sinceMs = clock.monotonicMs();
  }
  if (text !== "") yield text;
}
