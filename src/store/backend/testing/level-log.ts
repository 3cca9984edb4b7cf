// LevelDB's log format (db/log_format.h), also used by its manifests. A file consists of blocks of 32 KiB with records
// one after the other; a payload that does not fit into the rest of a block continues in the next one, as another
// record:
//
//   4 bytes  checksum of type and payload: CRC-32C, masked, little-endian
//   2 bytes  length of the payload, little-endian
//   1 byte   type: a whole payload, or the first, a middle or the last part of one
//   ...      payload
//
// If fewer than 7 bytes are left in a block, they are zeros.
import { crc32c } from "../../../platform/base/index.ts";

const blockBytes = 32_768;
const headBytes = 7;
const types = { whole: 1, first: 2, middle: 3, last: 4 };

interface LogContent {
  readonly payloads: readonly Buffer[];
  /** Something was skipped that LevelDB reports; half a record at the end of a file it skips silently. */
  readonly isDamaged: boolean;
}

/** Reads such a file like LevelDB (db/log_reader.cc): skips the rest of a damaged block, and continues after it. */
export function readLog(log: Buffer): LogContent {
  const payloads: Buffer[] = [];
  let isDamaged = false;
  let begun: Buffer[] | undefined;
  for (const part of recordsOf(log)) {
    const { type, payload } = part;
    const isBeginning = type === types.whole || type === types.first;
    const isContinued = type === types.middle || type === types.last;
    const isCutOff = begun !== undefined && !isContinued && begun.some(({ length }) => length > 0);
    if (part.isDamage || isCutOff || (isContinued && begun === undefined)) isDamaged = true;
    if (isBeginning) begun = [payload];
    else if (isContinued) begun?.push(payload);
    else begun = undefined;
    if (begun === undefined || type === types.first || type === types.middle) continue;
    payloads.push(begun.length === 1 ? begun[0]! : Buffer.concat(begun));
    begun = undefined;
  }
  return { payloads, isDamaged };
}

interface Part {
  /** undefined: the rest of the block cannot be read. */
  readonly type: number | undefined;
  readonly payload: Buffer;
  readonly isDamage: boolean;
}

const nothing = Buffer.alloc(0);

function* recordsOf(log: Buffer): Iterable<Part> {
  for (let block = 0; block < log.length; block += blockBytes) {
    const end = Math.min(block + blockBytes, log.length);
    const isLast = end < block + blockBytes;
    for (let at = block; end - at >= headBytes;) {
      const next = at + headBytes + log.readUInt16LE(at + 4);
      const type = log[at + 6]!;
      if (next > end && isLast) return;
      // File systems leave zeros where nothing was ever written.
      const isZero = type === 0 && next === at + headBytes;
      const isSound = next <= end && !isZero && log.readUInt32LE(at) === masked(crc32c(0, log, at + 6, next));
      if (!isSound) {
        yield { type: undefined, payload: nothing, isDamage: !isZero };
        break;
      }
      const isKnown = type >= types.whole && type <= types.last;
      const payload = log.subarray(at + headBytes, next);
      yield { type: isKnown ? type : undefined, payload, isDamage: !isKnown };
      at = next;
    }
  }
}

/** A checksum over bytes that contain checksums is weak: LevelDB stores a masked value instead. */
function masked(crc: number): number {
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}
