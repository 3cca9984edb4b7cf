// Each record in a log of LevelDB is a batch:
//
//   u64 sequence number of its first change, u32 number of changes, both little-endian
//   for each change: u8 1 for a put, 0 for a deletion; the key; for a put the value; both prefixed by a varint length
import { readRecords } from "./log-records.ts";
import type { LevelVersion } from "./table.ts";
import { Varints } from "./varints.ts";

const headBytes = 12;

/**
 * Reads logs, oldest first, up to the first gap: each batch must continue with the sequence number at which the
 * previous one ends. If the first log has no batch, there may be a gap, so the later ones are ignored.
 */
export class ContiguousBatches {
  readonly batches: Buffer[] = [];
  #next: bigint | undefined;
  #isBroken = false;

  /** Returns the length of the part of the log that is before the gap. */
  read(log: Buffer): number {
    if (this.#isBroken) return 0;
    let end = 0;
    for (const record of readRecords(log)) {
      if (record.data.length < headBytes) break;
      const sequence = record.data.readBigUInt64LE(0);
      if (this.#next !== undefined && sequence !== this.#next) break;
      this.#next = sequence + BigInt(record.data.readUInt32LE(8));
      this.batches.push(record.data);
      end = record.end;
    }
    this.#isBroken = end < log.length || this.#next === undefined;
    return end;
  }
}

/** It has offsets instead of a buffer, which would triple the memory for a log of small values. */
class LoggedVersion implements LevelVersion {
  readonly key: string;
  readonly sequence: number;
  readonly #batch: Buffer | undefined;
  readonly #start: number;
  readonly #end: number;

  constructor(fields: Varints, sequence: number) {
    const isPut = fields.next() === 1;
    this.key = fields.nextText();
    this.sequence = sequence;
    const valueBytes = isPut ? fields.next() : 0;
    this.#batch = isPut ? fields.bytes : undefined;
    this.#start = fields.at;
    fields.at += valueBytes;
    this.#end = fields.at;
  }

  get value(): Buffer | undefined {
    return this.#batch?.subarray(this.#start, this.#end);
  }
}

export function* readChanges(batches: readonly Buffer[]): Generator<LevelVersion, void> {
  for (const batch of batches) {
    if (batch.length < headBytes) continue;
    const fields = new Varints(batch);
    let sequence = Number(batch.readBigUInt64LE(0));
    for (fields.at = headBytes; fields.at < batch.length;) yield new LoggedVersion(fields, sequence++);
  }
}

/** By key, and the newest version of a key first. */
export function compareVersions(a: LevelVersion, b: LevelVersion): number {
  if (a.key === b.key) return b.sequence - a.sequence;
  return a.key < b.key ? -1 : 1;
}
