// Converts responses to JSON text, as fast as the client reads.
import { type Clock, smallCallBytes } from "../../../platform/base/index.ts";
import type { LocalResponse } from "../../grpc/index.ts";
import { formatMessage, MessageWriter } from "../../json/index.ts";
import type { AnyCodec } from "../../protobuf/index.ts";
import { sliceMs } from "../limits.ts";
import { streamText } from "../stream-text.ts";

/** Runs a generator to completion, yielding to the event loop periodically. */
export async function runInSlices<Result>(work: Generator<unknown, Result>, clock: Clock): Promise<Result> {
  let sinceMs = clock.monotonicMs();
  for (let step = work.next(); ; step = work.next()) {
    if (step.done) return step.value;
    if (clock.monotonicMs() - sinceMs < sliceMs) continue;
    await clock.yield();
    sinceMs = clock.monotonicMs();
  }
}

/** The JSON of an encoded message, or undefined if it is too large to convert at once. */
export function smallText(codec: AnyCodec, message: LocalResponse): string | undefined {
  return Buffer.isBuffer(message) && message.length <= smallCallBytes ? formatMessage(codec, message) : undefined;
}

/**
 * The JSON of an encoded message, in pieces of about `pieceBytes`. It yields to the event loop even before the first
 * slice, because one write may wake a thousand watchers.
 */
export async function* largeText(codec: AnyCodec, message: LocalResponse, clock: Clock): AsyncGenerator<string> {
  const writer = new MessageWriter(codec, message.length);
  for await (const slice of Buffer.isBuffer(message) ? [message] : message.slices) {
    await clock.yield();
    yield* streamText(writer.write(slice), clock);
  }
}

const forHtml = /[<>&\u2028\u2029]/g;

/** Lines of streams come from Go's encoding/json, which escapes HTML characters. protojson does not. */
export function escapedForHtml(text: string): string {
  if (!forHtml.test(text)) return text;
  return text.replace(forHtml, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}
