// Kernels for arm64 may have pages of 64 KiB, and a page cannot belong to two segments. `node --build-sea` moves
// the segments and adds one, in a way that depends on how Node was linked, so each executable is checked.
//
//   ELF64 header     u64 offset of the program headers at 32 | u16 size of one at 54 | u16 their number at 56
//   program header   u32 type | u32 flags | u64 offset | u64 address | u64 | u64 size in file | u64 size in memory

const pageBytes = 0x1_0000n;
const loadType = 1;
const memorySizeAt = 40;

interface Segment {
  readonly offset: bigint;
  readonly address: bigint;
  /** The address after its last page. */
  readonly pagesEnd: bigint;
}

/** The loaded segments, which ELF orders by address. */
function listSegments(elf: Buffer): Segment[] {
  const [tableAt, headerBytes] = [Number(elf.readBigUInt64LE(32)), elf.readUInt16LE(54)];
  return Array.from({ length: elf.readUInt16LE(56) }, (_, index) => tableAt + index * headerBytes)
    .filter((headerAt) => elf.readUInt32LE(headerAt) === loadType)
    .map((headerAt) => {
      const address = elf.readBigUInt64LE(headerAt + 16);
      const pagesEnd = (address + elf.readBigUInt64LE(headerAt + memorySizeAt) + pageBytes - 1n) & -pageBytes;
      return { offset: elf.readBigUInt64LE(headerAt + 8), address, pagesEnd };
    });
}

/** @throws {Error} if a kernel with pages of 64 KiB could not map the executable */
export function checkPageAlignment(elf: Buffer): void {
  let usedEnd = 0n;
  for (const { address, offset, pagesEnd } of listSegments(elf)) {
    if (address < usedEnd || (address - offset) % pageBytes !== 0n) {
      throw new Error(
        `Cannot package the executable: its segment at 0x${address.toString(16)} needs pages below 64 KiB`,
      );
    }
    usedEnd = pagesEnd;
  }
}
