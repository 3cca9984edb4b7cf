import assert from "node:assert/strict";
import { test } from "node:test";
import { checkPageAlignment } from "./page-alignment.ts";

function createElf(...segments: readonly (readonly [offset: number, address: number, size: number])[]): Buffer {
  const elf = Buffer.alloc(64 + 56 * segments.length);
  elf.writeUInt32LE(64, 32);
  elf.writeUInt16LE(56, 54);
  elf.writeUInt16LE(segments.length, 56);
  for (const [index, [offset, address, size]] of segments.entries()) {
    for (const [field, value] of [1, offset, address, 0, 0, size].entries())
      elf.writeUInt32LE(value, 64 + 56 * index + 8 * field);
  }
  return elf;
}

const data = [0x6c7d1f0, 0x707d1f0, 0xbf410] as const;

test("a segment that shares a page, or has another offset in its page than in the file, is rejected", () => {
  checkPageAlignment(createElf(data, [0x6d40000, 0x7140000, 0x508]));
  assert.throws(() => checkPageAlignment(createElf(data, [0x6d3d000, 0x713d000, 0x508])), /0x713d000/);
  assert.throws(() => checkPageAlignment(createElf(data, [0x6d3d000, 0x7140000, 0x508])), /0x7140000/);
});
