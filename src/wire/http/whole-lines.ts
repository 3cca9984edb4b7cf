import { wholeLineBytesMax } from "./limits.ts";

const newline = 0x0a;

/**
 * Regroups the pieces of a JSON stream so that each is one line. Over HTTP/1.1 a piece becomes a chunk, and clients
 * such as etcd3gw parse every chunk as one message, which works with upstream. A line above `bytesMax` is passed on in
 * parts.
 */
export async function* wholeLines(
  pieces: AsyncIterable<string | Buffer>,
  bytesMax = wholeLineBytesMax,
): AsyncGenerator<Buffer, void> {
  let parts: Buffer[] = [];
  let heldBytes = 0;
  const takeParts = (): Buffer => {
    const line = parts.length === 1 ? parts[0]! : Buffer.concat(parts, heldBytes);
    parts = [];
    heldBytes = 0;
    return line;
  };
  for await (const piece of pieces) {
    const bytes = typeof piece === "string" ? Buffer.from(piece) : piece;
    for (let start = 0; start < bytes.length; ) {
      const end = bytes.indexOf(newline, start) + 1 || bytes.length;
      parts.push(bytes.subarray(start, end));
      heldBytes += end - start;
      start = end;
      if (bytes[end - 1] === newline || heldBytes >= bytesMax) yield takeParts();
    }
  }
  if (heldBytes > 0) yield takeParts();
}
