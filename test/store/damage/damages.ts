// What a faulty disk does to a file.
import { closeSync, existsSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import type { Random } from "../../../src/platform/base/index.ts";

export const damageKinds = [
  "a flipped bit",
  "a zeroed block",
  "a truncation",
  "swapped blocks",
  "a stale block",
] as const;
export type DamageKind = (typeof damageKinds)[number];

const blockBytesMax = 4096;

export interface Target {
  readonly path: string;
  /** Without the zeros at the end, of which a WAL file mostly consists. */
  readonly usedBytes: number;
  /** The file that had its role at an earlier time, if any. */
  readonly earlierPath: string | undefined;
}

/** Changes the file, and returns a description of the change. */
export function damage({ path, usedBytes, earlierPath }: Target, { kind, random }: DamageOptions): string {
  // A small file has several blocks too.
  const blockBytes = Math.max(1, Math.min(blockBytesMax, usedBytes >> 3));
  const blocks = Math.floor(usedBytes / blockBytes);
  const block = random.below(blocks);
  const at = block * blockBytes;
  const file = openSync(path, "r+");
  const write = (bytes: Buffer, position: number): number => writeSync(file, bytes, 0, bytes.length, position);
  try {
    switch (kind) {
      case "a flipped bit": {
        const position = random.below(usedBytes);
        write(Buffer.from([read(path, { at: position, length: 1 })[0]! ^ (1 << random.below(8))]), position);
        return `a flipped bit at offset ${position}`;
      }
      case "a zeroed block":
        write(Buffer.alloc(blockBytes), at);
        return `${blockBytes} zeros at offset ${at}`;
      case "a truncation": {
        const length = random.below(usedBytes);
        ftruncateSync(file, length);
        return `a truncation to ${length} bytes`;
      }
      case "swapped blocks": {
        const other = ((block + 1 + random.below(blocks - 1)) % blocks) * blockBytes;
        const [first, second] = [at, other].map((position) => read(path, { at: position, length: blockBytes }));
        write(first!, other);
        write(second!, at);
        return `swapped blocks of ${blockBytes} bytes at offsets ${at} and ${other}`;
      }
      case "a stale block":
        for (let step = 0; step < blocks; step++) {
          const range = { at: ((block + step) % blocks) * blockBytes, length: blockBytes };
          const stale = read(earlierPath, range);
          if (stale.equals(read(path, range))) continue;
          write(stale, range.at);
          return `${blockBytes} stale bytes at offset ${range.at}`;
        }
        throw new Error(`${path} has no block that has changed`);
    }
  } finally {
    closeSync(file);
  }
}

interface DamageOptions {
  readonly kind: DamageKind;
  readonly random: Random;
}

/** Bytes that were not written yet are zeros. */
function read(path: string | undefined, { at, length }: { readonly at: number; readonly length: number }): Buffer {
  const bytes = Buffer.alloc(length);
  if (path === undefined || !existsSync(path)) return bytes;
  const file = openSync(path, "r");
  readSync(file, bytes, 0, length, at);
  closeSync(file);
  return bytes;
}
