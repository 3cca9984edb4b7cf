/**
 * Frees the memory of a large, unused buffer at once. Otherwise it is freed by the next garbage collection, and V8
 * scans its whole heap for every 64 MB of new buffers: code that reads much more than that would spend half of its time
 * on it. Buffers that share their memory are left alone.
 */
export function freeBuffer({ buffer, byteLength }: Buffer): void {
  if (byteLength > 0 && byteLength === buffer.byteLength) freeMemory(buffer);
}

/** Like `freeBuffer`, for memory with any number of views, all of them unused. */
export function freeMemory(buffer: ArrayBufferLike): void {
  // Node.js 20 does not have this method.
  if (buffer instanceof ArrayBuffer && "transfer" in buffer) buffer.transfer(0);
}
