import type { Clock } from "../../platform/base/index.ts";
import { pieceBytes, sliceMs } from "./limits.ts";

/** Joins short strings into pieces of about `pieceBytes`, yielding to the event loop periodically. */
export async function* streamText(texts: Iterable<string>, clock: Clock): AsyncGenerator<string> {
  let text = "";
  let sinceMs = clock.monotonicMs();
  for (const piece of texts) {
    text += piece;
    if (text.length >= pieceBytes) {
      yield text;
      text = "";
    }
    if (clock.monotonicMs() - sinceMs < sliceMs) continue;
    await clock.yield();
    sinceMs = clock.monotonicMs();
  }
  if (text !== "") yield text;
}
