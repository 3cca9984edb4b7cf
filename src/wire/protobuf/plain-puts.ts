// A transaction that only puts key-values, as sent by clients that write many keys. Creating an object, or three, for
// each put would cost more than everything else a server does for one, so none is created here:
//
//   TxnRequest  2 success (repeated RequestOp, tag 0x12)
//   RequestOp   2 request_put (tag 0x12)
//   PutRequest  1 key (tag 0x0a), 2 value (tag 0x12)
//
// Only bytes that the codec of TxnRequest would write identically are accepted. So they go to the log unchanged, and
// every reader of the log reads the same.
import { emptyList } from "./empty.ts";
import { etcdserverpb } from "./generated/index.ts";
import { KeySet } from "./key-set.ts";

const successTag = 0x12;
const putTag = 0x12;
const keyTag = 0x0a;
const valueTag = 0x12;

interface Place {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

interface Pairs {
  /** None of them is empty; one character per byte. */
  readonly keys: readonly string[];
  /** Start (2n) and end (2n + 1) of the n-th value, from the start of the transaction. */
  readonly values: readonly number[];
  readonly hasDuplicateKey: boolean;
  /** Total size of all keys and values. */
  readonly pairBytes: number;
}

/** Behaves like an ordinary transaction, decoded on first access, for code that does not use `keys`. */
export class PlainPuts implements etcdserverpb.TxnRequest {
  readonly compare: readonly never[] = emptyList;
  readonly failure: readonly never[] = emptyList;
  readonly unknown: undefined;
  readonly keys: readonly string[];
  readonly hasDuplicateKey: boolean;
  readonly pairBytes: number;
  readonly #values: readonly number[];
  #place: Place;
  #success: readonly etcdserverpb.RequestOp[] | undefined;

  constructor(place: Place, { keys, values, hasDuplicateKey, pairBytes }: Pairs) {
    this.#place = place;
    this.keys = keys;
    this.#values = values;
    this.hasDuplicateKey = hasDuplicateKey;
    this.pairBytes = pairBytes;
  }

  get success(): readonly etcdserverpb.RequestOp[] {
    const { bytes, start, end } = this.#place;
    this.#success ??= etcdserverpb.TxnRequest.decode(bytes, start, end).success;
    return this.#success;
  }

  get encodedBytes(): number {
    return this.#place.end - this.#place.start;
  }

  /** The n-th value, as a view of the encoded bytes. */
  value(n: number): Buffer {
    const { bytes, start } = this.#place;
    return bytes.subarray(start + this.#values[2 * n]!, start + this.#values[2 * n + 1]!);
  }

  isIn(bytes: Buffer): boolean {
    return this.#place.bytes === bytes || this.#success !== undefined;
  }

  /**
   * Copies the encoded transaction to `into[at..)` and uses the copy from then on, so that the original bytes may be
   * freed. Values or operations returned before are still views of the original.
   */
  moveTo(into: Buffer, at: number): void {
    const { bytes, start, end } = this.#place;
    bytes.copy(into, at, start, end);
    this.#place = { bytes: into, start: at, end: at + end - start };
  }
}

/** End of the last length read: saves an object per call. */
let lengthEnd = 0;

/** A length in its shortest form, below 2^28, whose content fits; otherwise -1. Sets `lengthEnd`. */
function readLength(bytes: Buffer, at: number, end: number): number {
  let length = 0;
  for (let shift = 0; shift < 28 && at < end; shift += 7) {
    const byte = bytes[at++]!;
    length |= (byte & 0x7f) << shift;
    if (byte >= 0x80) continue;
    lengthEnd = at;
    return (byte === 0 && shift > 0) || length > end - at ? -1 : length;
  }
  return -1;
}

/** Undefined unless `bytes[start..end)` is one to `putsMax` plain puts: then the codec must decode it. */
export function readPlainPuts(
  bytes: Buffer,
  { start, end }: { readonly start: number; readonly end: number },
  putsMax: number,
): PlainPuts | undefined {
  const keys = new KeySet(bytes);
  const values: number[] = [];
  let pairBytes = 0;
  for (let at = start; at < end; ) {
    if (keys.count === putsMax || bytes[at] !== successTag) return undefined;
    const operationBytes = readLength(bytes, at + 1, end);
    if (operationBytes < 0 || bytes[lengthEnd] !== putTag) return undefined;
    const operationEnd = lengthEnd + operationBytes;
    const putBytes = readLength(bytes, lengthEnd + 1, operationEnd);
    if (lengthEnd + putBytes !== operationEnd || bytes[lengthEnd] !== keyTag) return undefined;
    const keyBytes = readLength(bytes, lengthEnd + 1, operationEnd);
    if (keyBytes <= 0) return undefined;
    const keyStart = lengthEnd;
    at = keyStart + keyBytes;
    keys.add(keyStart, at);
    if (at < operationEnd) {
      const valueBytes = bytes[at] === valueTag ? readLength(bytes, at + 1, operationEnd) : 0;
      if (valueBytes <= 0 || lengthEnd + valueBytes !== operationEnd) return undefined;
      at = lengthEnd;
    }
    values.push(at - start, operationEnd - start);
    pairBytes += keyBytes + operationEnd - at;
    at = operationEnd;
  }
  if (keys.count === 0) return undefined;
  return new PlainPuts(
    { bytes, start, end },
    { keys: keys.keys, values, hasDuplicateKey: keys.hasDuplicates, pairBytes },
  );
}
