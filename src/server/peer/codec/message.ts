// raftpb.Message as etcd up to 3.5 writes it: `snapshot` is not a pointer there, so it is always present, and index 0
// means none. Data of length 0 is omitted. Field 13 (vote, since 3.6) is written; older versions skip it.
import type { Entry, Message, ReceivedMessage, Snapshot } from "../../../raft/index.ts";
import { emptyList, raftpb, sizeDelimited, sizeVarint, writeVarintBefore } from "../../../wire/protobuf/index.ts";

const noSnapshot: raftpb.Snapshot = raftpb.Snapshot.create();

function wireEntry({ term, index, type, data }: Entry): raftpb.Entry {
  return { term, index, type, data: data.length === 0 ? undefined : data, unknown: undefined };
}

function wireSnapshot({ data, metadata }: Snapshot): raftpb.Snapshot {
  const { confState, index, term } = metadata;
  return {
    data: data.length === 0 ? undefined : data,
    metadata: { confState: raftpb.ConfState.create(confState), index, term, unknown: undefined },
    unknown: undefined,
  };
}

/** The same message with all fields that the codec needs. Bytes are shared, not copied. */
export function toWire(message: Message): raftpb.Message {
  const { type, to, from, term, logTerm, index, entries, commit, snapshot } = message;
  return {
    type,
    to,
    from,
    term,
    logTerm,
    index,
    entries: entries.length === 0 ? emptyList : entries.map(wireEntry),
    commit,
    vote: 0n,
    snapshot: snapshot === undefined ? noSnapshot : wireSnapshot(snapshot),
    reject: message.reject,
    rejectHint: message.rejectHint,
    context: message.context,
    responses: emptyList,
    unknown: undefined,
  };
}

export function encodeMessage(message: Message): Buffer {
  return raftpb.Message.encode(toWire(message));
}

/**
 * Reads bytes[start..end); data of entries and snapshot are views of them.
 * @throws {ProtobufError}
 */
export function decodeMessage(bytes: Buffer, start: number, end: number): ReceivedMessage {
  const { type, to, from, term, logTerm, index, entries, commit, snapshot, reject, rejectHint, context } =
    raftpb.Message.decode(bytes, start, end);
  return {
    type,
    to,
    from,
    term,
    logTerm,
    index,
    entries,
    commit,
    snapshot: snapshot === undefined || snapshot.metadata.index === 0 ? undefined : snapshot,
    reject,
    rejectHint,
    context,
  };
}

/** Estimates the encoded size of a queued message, from its data and an upper bound for the other fields. */
export function estimatedBytes(message: Message): number {
  let bytes = 128 + (message.context?.length ?? 0);
  for (const entry of message.entries) bytes += 32 + entry.data.length;
  return bytes;
}

// raftpb.Entry, written directly from raft's own entries: this is most of a leader's traffic.
//
//   08 type   10 term   18 index   22 length data (omitted if empty)

const tags = { type: 0x08, term: 0x10, index: 0x18, data: 0x22 } as const;

/** Size of the length before an entry: 64 bits, big endian. */
const lengthBytes = 8;

function entryBytes({ type, term, index, data }: Entry): number {
  const size = 3 + sizeVarint(type) + sizeVarint(term) + sizeVarint(index);
  return data.length === 0 ? size : size + 1 + sizeDelimited(data.length);
}

function putEntryBefore({ type, term, index, data }: Entry, into: Buffer, end: number): void {
  let at = end;
  if (data.length > 0) {
    at -= data.length;
    into.set(data, at);
    at = writeVarintBefore(data.length, into, at);
    into[--at] = tags.data;
  }
  at = writeVarintBefore(index, into, at);
  into[--at] = tags.index;
  at = writeVarintBefore(term, into, at);
  into[--at] = tags.term;
  at = writeVarintBefore(type, into, at);
  into[--at] = tags.type;
}

/** Encodes the entries, each with a length prefix, into a new buffer. The caller fills the first `headBytes`. */
export function encodeEntries(entries: readonly Entry[], headBytes: number): Buffer {
  let size = headBytes;
  for (const entry of entries) size += lengthBytes + entryBytes(entry);
  const into = Buffer.allocUnsafe(size);
  let at = headBytes;
  for (const entry of entries) {
    const bytes = entryBytes(entry);
    at = putLength(bytes, into, at) + bytes;
    putEntryBefore(entry, into, at);
  }
  return into;
}

/** Writes a 64-bit big-endian number below 2^53 and returns its end. */
export function putLength(value: number, into: Buffer, at: number): number {
  into.writeUInt32BE(Math.floor(value / 0x1_0000_0000), at);
  return into.writeUInt32BE(value >>> 0, at + 4);
}
