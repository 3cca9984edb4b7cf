import type { Http2Stream } from "../../../wire/http2/index.ts";

const emptyBytes: Buffer = Buffer.alloc(0);

/** Shorter pieces are copied to the output at once. Longer ones are passed on as they are. */
const copiedBytesMax = 8 * 1024;

/** This object is reused for every copy, which is safe because only one copy runs at a time. */
const piece = {
  length: 0,
  value: { bytes: emptyBytes, start: 0 },
  writer: {
    write(
      { bytes, start }: { readonly bytes: Buffer; readonly start: number },
      into: Buffer,
      at: number,
      length: number,
    ): void {
      bytes.copy(into, at, start, start + length);
    },
  },
};

/**
 * Sends `bytes[start..end)`, which must not be modified afterwards. Returns false if the stream's queue is full, in
 * which case the caller should wait for `onDrain`.
 */
export function copyBytes(to: Http2Stream, bytes: Buffer, start: number, end: number): boolean {
  if (end === start) return true;
  if (end - start > copiedBytesMax) return to.sendPieces([bytes.subarray(start, end)]);
  piece.length = end - start;
  piece.value.bytes = bytes;
  piece.value.start = start;
  return to.sendInPlace(piece);
}
