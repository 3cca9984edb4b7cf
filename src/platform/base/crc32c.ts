// CRC-32C (Castagnoli, reflected polynomial 0x82f63b78), eight bytes per step ("slicing by eight"): etcd uses it in WAL
// records, snapshot files and key-space hashes.

const tables: Int32Array[] = makeTables();

function makeTables(): Int32Array[] {
  const first = new Int32Array(256);
  for (let n = 0; n < 256; n++) {
    let crc = n;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
    first[n] = crc;
  }
  const all = [first];
  for (let k = 1; k < 8; k++) {
    const previous = all[k - 1]!;
    const next = new Int32Array(256);
    for (let n = 0; n < 256; n++) next[n] = (previous[n]! >>> 8) ^ first[previous[n]! & 0xff]!;
    all.push(next);
  }
  return all;
}

const [t0, t1, t2, t3, t4, t5, t6, t7] = tables as [
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
  Int32Array,
];

/** The DataView of the last input is cached, because consecutive WAL records are usually in the same buffer. */
let viewed: Uint8Array = new Uint8Array(0);
let view = new DataView(viewed.buffer);

function toDataView(bytes: Uint8Array): DataView {
  if (bytes !== viewed) {
    viewed = bytes;
    view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }
  return view;
}

type Update = (bytes: Uint8Array, previous: number) => number;

/** For shorter inputs, the overhead of a native call exceeds the time that it saves. */
const acceleratedBytesMin = 512;
let accelerated: Update | undefined;

/** Sets a faster function with the same results, for long inputs. Short commands do not load one. */
export function accelerateCrc32c(update: Update): void {
  accelerated = update;
}

/**
 * Updates the checksum `previous` with `bytes[start..end)`, and returns it as an unsigned 32-bit number.
 * `previous` is 0 for a new checksum, or the result of an earlier call.
 */
export function crc32c(previous: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  if (accelerated !== undefined && end - start >= acceleratedBytesMin) {
    return accelerated(bytes.subarray(start, end), previous >>> 0);
  }
  const words = toDataView(bytes);
  let crc = ~previous;
  let at = start;
  for (const last = end - 8; at <= last; at += 8) {
    const low = crc ^ words.getInt32(at, true);
    const high = words.getInt32(at + 4, true);
    crc =
      t7[low & 0xff]! ^
      t6[(low >>> 8) & 0xff]! ^
      t5[(low >>> 16) & 0xff]! ^
      t4[low >>> 24]! ^
      t3[high & 0xff]! ^
      t2[(high >>> 8) & 0xff]! ^
      t1[(high >>> 16) & 0xff]! ^
      t0[high >>> 24]!;
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ t0[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}
