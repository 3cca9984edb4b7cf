import type { Readable, Writable } from "node:stream";
import { Holding, type Reservation } from "../../../platform/base/index.ts";
import { httpLimits } from "../limits.ts";

/** Pipes, and charges the buffers on both sides while they are full. */
export function chargedPipe(source: Readable, sink: Writable, memory: Reservation): void {
  const holding = new Holding(memory);
  source.on("pause", () => holding.set(sink.writableLength + httpLimits.pausedSourceBytes));
  source.on("resume", () => holding.set(0));
  source.pipe(sink);
}

/** Like `chargedPipe`. A client that does not read may also be dropped when others wait for memory. */
export function pipeToClient(source: Readable, client: Writable, memory: Reservation): void {
  source.on("pause", () => memory.awaitClient(true));
  source.on("resume", () => memory.awaitClient(false));
  chargedPipe(source, client, memory);
}
