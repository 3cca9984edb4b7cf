/**
 * Frees the memory of a large buffer that is no longer used, without waiting for garbage collection. V8 scans its whole
 * heap for every 64 MB of new buffers, so code that reads much more than that would spend half of its time in the
 * collector. A buffer that covers only a part of its ArrayBuffer is not freed.
 */
export function freeBuffer({ buffer, byteLength }: Buffer): void {
  if (byteLength > 0 && byteLength === buffer.byteLength) freeMemory(buffer);
}

/**
 * A copy that lets the collector free the rest of the original's buffer. `Buffer.from` would retain Node's 64 KiB pool.
 */
export function copyUnpooled(bytes: Buffer): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Frees a whole ArrayBuffer immediately. None of its views may be used afterwards. */
export function freeMemory(buffer: ArrayBufferLike): void {
  if (buffer instanceof ArrayBuffer) buffer.transfer(0);
}
