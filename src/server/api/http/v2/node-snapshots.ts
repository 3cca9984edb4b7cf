import { type Clock, etcdError, type Reservation } from "../../../../platform/base/index.ts";
import type { NodeSnapshot } from "../../../../store/v2store/index.ts";
import type { HttpResponse } from "../../../../wire/http/index.ts";
import { streamText } from "../../../../wire/http/index.ts";
import { largeReadBytes } from "./limits.ts";
import { type Headers, jsonLine } from "./responses.ts";

/**
 * Responds with a node snapshot: in one body, or in chunks if it is large. It does not wait for memory, as the snapshot
 * already holds some.
 * @throws {EtcdError} RequestTooManyRequests
 */
export function respondWithNodes(
  snapshot: NodeSnapshot,
  { headers, memory, clock }: { readonly headers: Headers; readonly memory: Reservation; readonly clock: Clock },
): HttpResponse {
  if (snapshot.isShort) return jsonLine(200, [...snapshot.json()].join(""), headers);
  if (!memory.tryGrow(largeReadBytes + 2 * snapshot.begunLength)) throw etcdError("RequestTooManyRequests");
  return { status: 200, headers: { ...headers, "Content-Type": "application/json" }, body: textOf(snapshot, clock) };
}

async function* textOf(snapshot: NodeSnapshot, clock: Clock): AsyncGenerator<string> {
  yield* streamText(snapshot.json(), clock);
  yield "\n";
}
