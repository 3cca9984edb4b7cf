// A read in Node's thread pool costs the main thread more than copying a block from the kernel's page cache. Linux can
// do that copy at once, and refuses it if it would have to wait for the disk: preadv2(2) with RWF_NOWAIT.

/** Fills the buffer from the page cache. If it returns false, the caller has to do an ordinary read. */
export type CachedRead = (fd: number, into: Buffer, position: number) => boolean;

const rwfNowait = 8;
/** Copying more than this costs as much as the thread pool does. */
const readBytesMax = 64 << 10;
/** The limit on cached reads per iteration of the event loop, which amounts to about a millisecond of work. */
const turnReadsMax = 128;

/** Returns undefined without Linux, preadv2 or node:ffi. A file system without RWF_NOWAIT refuses every cached read. */
export function loadCachedRead(): CachedRead | undefined {
  if (process.platform !== "linux" || (process.arch !== "x64" && process.arch !== "arm64")) return undefined;
  try {
    const ffi = process.getBuiltinModule("node:ffi");
    const { preadv2 } = ffi.dlopen(null, {
      preadv2: { arguments: ["i32", "buffer", "i32", "i64", "i32"], return: "i64" },
    }).functions;
    // One struct iovec: an address and a length.
    const vector = Buffer.alloc(16);
    return limitPerTurn((fd, into, position) => {
      if (into.length === 0 || into.length > readBytesMax) return false;
      vector.writeBigUInt64LE(ffi.getRawPointer(into), 0);
      vector.writeUInt32LE(into.length, 8);
      return Number(preadv2(fd, vector, 1, BigInt(position), rwfNowait)) === into.length;
    });
  } catch {
    return undefined;
  }
}

/**
 * Refuses reads beyond `turnReadsMax` per iteration. Callers expect a long sequence of reads to yield to the event
 * loop, and that only happens when a read goes to the thread pool.
 */
function limitPerTurn(read: CachedRead): CachedRead {
  let reads = 0;
  const reset = (): void => {
    reads = 0;
  };
  return (fd, into, position) => {
    if (reads === 0) setImmediate(reset);
    return ++reads <= turnReadsMax && read(fd, into, position);
  };
}
