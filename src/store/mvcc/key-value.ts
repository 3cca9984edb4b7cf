import type { Key, KeyState, Payload } from "./store-contract.ts";

// mvccpb.KeyValue as gogo-proto marshals it, fields in number order, zero fields omitted:
//
//   0a key   bytes     10 create_revision  varint     18 mod_revision varint
//   20 version varint  2a value bytes                 30 lease varint (int64, negative in ten bytes)
//
// Hand-written because this is the hottest codec of the server: a put is encoded once, straight into its page.

const tags = { key: 0x0a, create: 0x10, mod: 0x18, version: 0x20, value: 0x2a, lease: 0x30 } as const;

/** A decoded key-value. `value` is a view of the page. */
export interface KeyValue {
  readonly key: Key;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Buffer;
  readonly lease: bigint;
}

export interface KeyValueFields {
  readonly key: Key;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Uint8Array;
  readonly lease: bigint;
}

function varintBytes(value: number): number {
  let bytes = 1;
  for (; value >= 0x80; value = Math.floor(value / 0x80)) bytes++;
  return bytes;
}

function leaseVarintBytes(lease: bigint): number {
  let bytes = 1;
  for (let rest = BigInt.asUintN(64, lease); rest >= 0x80n; rest >>= 7n) bytes++;
  return bytes;
}

export function keyValueBytes(pair: KeyValueFields): number {
  const value = pair.value.length;
  return (
    tombstoneBytes(pair.key) +
    (3 + varintBytes(pair.createRevision)) +
    varintBytes(pair.modRevision) +
    varintBytes(pair.version) +
    (value === 0 ? 0 : 1 + varintBytes(value) + value) +
    (pair.lease === 0n ? 0 : 1 + leaseVarintBytes(pair.lease))
  );
}

/** Length of a KeyValue with only the key. */
export function tombstoneBytes(key: Key): number {
  return 1 + varintBytes(key.length) + key.length;
}

function writeVarint(into: Buffer, value: number, at: number): number {
  for (; value >= 0x8000_0000; value = Math.floor(value / 0x80)) into[at++] = (value % 0x80) | 0x80;
  for (; value >= 0x80; value >>>= 7) into[at++] = (value & 0x7f) | 0x80;
  into[at++] = value;
  return at;
}

/** Up to this length a loop over the chars is faster than the call into `Buffer.write`. */
const shortKeyBytes = 48;

/** Writes a tombstone's payload, which is also the beginning of every payload. Returns the end. */
export function writeTombstone(into: Buffer, key: Key, at: number): number {
  into[at++] = tags.key;
  at = writeVarint(into, key.length, at);
  if (key.length > shortKeyBytes) return at + into.write(key, at, "latin1");
  for (let i = 0; i < key.length; i++) into[at++] = key.charCodeAt(i);
  return at;
}

function writeState(into: Buffer, { createRevision, modRevision, version }: KeyState, at: number): number {
  into[at++] = tags.create;
  at = writeVarint(into, createRevision, at);
  into[at++] = tags.mod;
  at = writeVarint(into, modRevision, at);
  into[at++] = tags.version;
  return writeVarint(into, version, at);
}

/** A key-value without value and lease. The key is the first `length` of `bytes`. */
interface BareKey extends KeyState {
  readonly key: { readonly bytes: Buffer; readonly length: number };
}

/** The most that `writeBareKey` writes besides the key: four tags, a length, and three safe integers. */
export const bareKeyOverheadBytes: number = 4 + 5 + 3 * 8;

/** Returns the end. */
export function writeBareKey(into: Buffer, pair: BareKey, at: number): number {
  const { bytes, length } = pair.key;
  into[at++] = tags.key;
  at = writeVarint(into, length, at);
  if (length > shortKeyBytes) bytes.copy(into, at, 0, length);
  else for (let i = 0; i < length; i++) into[at + i] = bytes[i]!;
  return writeState(into, pair, at + length);
}

/** Writes exactly `keyValueBytes(pair)` bytes and returns the end. */
export function writeKeyValue(into: Buffer, pair: KeyValueFields, at: number): number {
  at = writeState(into, pair, writeTombstone(into, pair.key, at));
  if (pair.value.length > 0) {
    into[at++] = tags.value;
    at = writeVarint(into, pair.value.length, at);
    into.set(pair.value, at);
    at += pair.value.length;
  }
  if (pair.lease !== 0n) {
    into[at++] = tags.lease;
    let rest = BigInt.asUintN(64, pair.lease);
    for (; rest >= 0x80n; rest >>= 7n) into[at++] = Number(rest & 0x7fn) | 0x80;
    into[at++] = Number(rest);
  }
  return at;
}

/** `readVarint` stores the offset after the varint here, so that it need not allocate an object for two results. */
let varintEnd = 0;

/** Reads a varint and sets `varintEnd`. Returns NaN if the varint runs past `end` or exceeds ten bytes. */
function readVarint(bytes: Buffer, at: number, end: number): number {
  let value = 0;
  let scale = 1;
  for (let count = 0; count < 10 && at < end; count++) {
    const byte = bytes[at++]!;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) {
      varintEnd = at;
      return value;
    }
    scale *= 0x80;
  }
  return Number.NaN;
}

function readLease(bytes: Buffer, at: number, end: number): bigint {
  let value = 0n;
  for (let shift = 0n; at < end; shift += 7n) {
    const byte = bytes[at++]!;
    value |= BigInt(byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return BigInt.asIntN(64, value);
}

/** The key of a payload this store wrote and checked; empty if it is blank, see `isBlank`. */
export function payloadKey(payload: Payload): Key {
  const start = payloadKeyStart(payload);
  return payload.bytes.toString("latin1", start, payloadKeyEnd(payload, start));
}

/** Returns the offset at which the key of a valid payload starts. */
export function payloadKeyStart({ bytes, start, end }: Payload): number {
  if (start === end) return start;
  if (bytes[start + 1]! < 0x80) return start + 2;
  readVarint(bytes, start + 1, bytes.length);
  return varintEnd;
}

/**
 * Returns the offset at which the key of a valid payload ends.
 * @param keyStart the result of `payloadKeyStart`
 */
export function payloadKeyEnd({ bytes, start, end }: Payload, keyStart: number): number {
  return start === end ? start : keyStart + readVarint(bytes, start + 1, bytes.length);
}

/** The create revision of a put that this store wrote and checked. */
export function readCreateRevision({ bytes, start, end }: Payload): number {
  const keyLength = readVarint(bytes, start + 1, end);
  return readVarint(bytes, varintEnd + keyLength + 1, end);
}

/** Like `readCreateRevision`. */
export function readModRevision(payload: Payload): number {
  readCreateRevision(payload);
  return readVarint(payload.bytes, varintEnd + 1, payload.end);
}

/** Like `readCreateRevision`. */
export function readVersion(payload: Payload): number {
  readModRevision(payload);
  return readVarint(payload.bytes, varintEnd + 1, payload.end);
}

/** The value of a put, as a view of its page. */
export function readValue(payload: Payload): Buffer {
  const { valueStart, to } = valueField(payload);
  return payload.bytes.subarray(valueStart, to);
}

/**
 * Upstream etcd's `snapshot restore --bump-revision` writes an empty record, without even a key, at the new revision,
 * and compacts up to it. It is included in hashes; clients cannot read it, as no request may name the empty key.
 */
export function isBlank({ start, end }: Payload, main: number, compactRevision: number): boolean {
  return start === end && main <= compactRevision;
}

/** The fields that the index needs. One object can be reused for many records. */
export interface RecordHead {
  /** The key occupies [keyStart, keyEnd) of the payload's buffer. */
  keyStart: number;
  keyEnd: number;
  /** Create revision and version of a put. Both are 0 for a tombstone. */
  created: number;
  version: number;
  /** Whether a put has a lease. */
  isLeased: boolean;
}

/**
 * Reads a put's metadata into `into` and validates the tag order, lengths and numbers of the whole payload. Returns the
 * mod revision, or NaN if the bytes are not a KeyValue as this store writes it.
 */
export function readPut(payload: Payload, into: RecordHead): number {
  const { bytes, end } = payload;
  const keyEnd = checkKey(payload);
  if (keyEnd < 0 || bytes[keyEnd] !== tags.create) return Number.NaN;
  into.keyStart = payloadKeyStart(payload);
  into.keyEnd = keyEnd;
  const created = readVarint(bytes, keyEnd + 1, end);
  if (!(created >= 0) || bytes[varintEnd] !== tags.mod) return Number.NaN;
  const modRevision = readVarint(bytes, varintEnd + 1, end);
  if (!(modRevision >= created) || bytes[varintEnd] !== tags.version) return Number.NaN;
  const version = readVarint(bytes, varintEnd + 1, end);
  if (!(version >= 1) || !Number.isSafeInteger(modRevision)) return Number.NaN;
  into.created = created;
  into.version = version;
  let at = varintEnd;
  if (at < end && bytes[at] === tags.value) {
    const length = readVarint(bytes, at + 1, end);
    at = varintEnd + length;
  }
  into.isLeased = at < end && bytes[at] === tags.lease;
  if (into.isLeased) {
    const lease = readVarint(bytes, at + 1, end);
    at = lease >= 0 ? varintEnd : Number.NaN;
  }
  return at === end ? modRevision : Number.NaN;
}

/** Like `readPut`, for a tombstone. Returns false if the bytes are not a tombstone. */
export function readDeletion(payload: Payload, into: RecordHead): boolean {
  into.keyEnd = checkKey(payload);
  into.keyStart = payloadKeyStart(payload);
  into.created = 0;
  into.version = 0;
  return into.keyEnd === payload.end;
}

interface PutHead {
  readonly key: Key;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

/** As `readPut`; undefined if the bytes are not a KeyValue as this store writes it. */
export function readPutHead(payload: Payload): PutHead | undefined {
  const head = { keyStart: 0, keyEnd: 0, created: 0, version: 0, isLeased: false };
  const modRevision = readPut(payload, head);
  if (Number.isNaN(modRevision)) return undefined;
  const { created: createRevision, version } = head;
  return { key: payloadKey(payload), createRevision, modRevision, version };
}

/** The key of a tombstone's payload; undefined if the bytes are not a tombstone. */
export function readTombstone(payload: Payload): Key | undefined {
  return checkKey(payload) === payload.end ? payloadKey(payload) : undefined;
}

/** Where the payload's key ends; -1 if it does not begin with a key. */
function checkKey({ bytes, start, end }: Payload): number {
  if (start >= end || bytes[start] !== tags.key) return -1;
  const length = readVarint(bytes, start + 1, end);
  const keyEnd = varintEnd + length;
  return length >= 1 && keyEnd <= end ? keyEnd : -1;
}

/**
 * Start and end of the value field, including its tag. Without a value, both are the start of the lease field or the
 * payload's end.
 */
function valueField({ bytes, start, end }: Payload): { from: number; valueStart: number; to: number } {
  let at = start;
  while (at < end && bytes[at] !== tags.value && bytes[at] !== tags.lease) {
    const number = readVarint(bytes, at + 1, end);
    at = bytes[at] === tags.key ? varintEnd + number : varintEnd;
  }
  if (at >= end || bytes[at] !== tags.value) return { from: at, valueStart: at, to: at };
  const length = readVarint(bytes, at + 1, end);
  return { from: at, valueStart: varintEnd, to: varintEnd + length };
}

/** Decodes a live key-value; for a tombstone the numbers are 0. */
export function decodeKeyValue(payload: Payload): KeyValue {
  const { bytes, end } = payload;
  const key = payloadKey(payload);
  const keyEnd = checkKey(payload);
  const numbers = { create: 0, mod: 0, version: 0 };
  let at = keyEnd;
  for (const name of ["create", "mod", "version"] as const) {
    if (at >= end || bytes[at] !== tags[name]) continue;
    numbers[name] = readVarint(bytes, at + 1, end);
    at = varintEnd;
  }
  const { valueStart, to } = valueField(payload);
  return {
    key,
    createRevision: numbers.create,
    modRevision: numbers.mod,
    version: numbers.version,
    value: bytes.subarray(valueStart, to),
    lease: to < end ? readLease(bytes, to + 1, end) : 0n,
  };
}

/** The payload with its value field left out (`keys_only`). It is copied only if a lease follows the value. */
export function withoutValue(payload: Payload): Payload {
  const { from, to } = valueField(payload);
  if (from === to) return payload;
  const { bytes, start, end } = payload;
  if (to === end) return { bytes, start, end: from };
  const copy = Buffer.allocUnsafe(from - start + (end - to));
  bytes.copy(copy, 0, start, from);
  bytes.copy(copy, from - start, to, end);
  return { bytes: copy, start: 0, end: copy.length };
}
