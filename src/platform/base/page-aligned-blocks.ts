/** Page size of the kernel on all common machines, and a multiple of the sector size of disks. */
export const memoryPageBytes = 4096;
const wasmPageBytes = 64 << 10;

/** An API of Node.js that its types do not declare. */
declare const WebAssembly: {
  readonly Memory: new (size: {
    readonly initial: number;
    readonly maximum: number;
  }) => { readonly buffer: ArrayBuffer };
};

/**
 * Allocates page-aligned blocks for direct I/O (see mode "bulk" of `Disk.open`). In JavaScript, only WebAssembly memory
 * is known to be aligned. If it cannot be allocated, the blocks use ordinary memory.
 * @param blockBytes a multiple of 64 KiB
 */
export function pageAlignedBlocks(count: number, blockBytes: number): Buffer[] {
  const memory = alignedMemory(count * blockBytes);
  return Array.from({ length: count }, (_, n) => Buffer.from(memory, n * blockBytes, blockBytes));
}

function alignedMemory(bytes: number): ArrayBuffer {
  const pages = bytes / wasmPageBytes;
  try {
    return new WebAssembly.Memory({ initial: pages, maximum: pages }).buffer;
  } catch {
    // WebAssembly memory reserves gigabytes of address space, which may exceed a process limit.
    return new ArrayBuffer(bytes);
  }
}
