import type { Writable } from "node:stream";
import { freeBuffer, type Reservation } from "../../platform/base/index.ts";
import { pieceBytes, wholeLineBytesMax } from "./limits.ts";

export const newline = 0x0a;

/**
 * Regroups the pieces of a JSON stream so that each is one line. Over HTTP/1.1 a piece becomes a chunk, and clients
 * such as etcd3gw parse every chunk as one message, which works with upstream. A line is passed on in parts if it
 * exceeds `bytesMax`, or if there is no memory to collect it.
 */
export async function* wholeLines(
  pieces: AsyncIterable<string | Buffer>,
  { memory, bytesMax = wholeLineBytesMax }: { readonly memory: Reservation; readonly bytesMax?: number },
): AsyncGenerator<Buffer, void> {
  let parts: Buffer[] = [];
  let heldBytes = 0;
  let reservedBytes = 0;
  const takeParts = (): Buffer => {
    const line = parts.length === 1 ? parts[0]! : Buffer.concat(parts, heldBytes);
    parts = [];
    memory.shrink(reservedBytes);
    heldBytes = reservedBytes = 0;
    return line;
  };
  for await (const piece of pieces) {
    const bytes = typeof piece === "string" ? Buffer.from(piece) : piece;
    for (let start = 0; start < bytes.length;) {
      const end = bytes.indexOf(newline, start) + 1 || bytes.length;
      parts.push(bytes.subarray(start, end));
      heldBytes += end - start;
      // The size counts twice, because the parts and the joined line are in memory at the same time.
      const wantedBytes = 2 * (end - start);
      start = end;
      if (bytes[end - 1] === newline || heldBytes >= bytesMax || !memory.tryGrow(wantedBytes)) yield takeParts();
      else reservedBytes += wantedBytes;
    }
  }
  if (heldBytes > 0) yield takeParts();
}

/**
 * Frees a long line that has been written. The generators that it came from would keep it until the next line, outside
 * the memory budget, and an idle watch may not get another one for hours.
 */
export function freeLine(line: Buffer): void {
  if (line.length > pieceBytes) freeBuffer(line);
}

/** Like `sink.write`, followed by `freeLine`. */
export function writeLine(sink: Writable, line: Buffer, onDone?: () => void): boolean {
  return sink.write(line, (error) => {
    if (!error) freeLine(line);
    onDone?.();
  });
}
