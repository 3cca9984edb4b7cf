// The msgapp stream, etcd's msgappv2: a leader's appends to one follower. Numbers are 64 bits, big endian.
//
//   00                                                 heartbeat of the link
//   01 count (length Entry){count} commit              entries that follow those sent before
//   02 length Message                                  any other append; the next entries follow its last one
//
// An append has the short form if it starts where the previous one ended, in the term of the last long one: then the
// receiver knows its term, log term and index.
import {
  type Entry,
  type Message,
  MessageType,
  type ReceivedEntry,
  type ReceivedMessage,
} from "../../../raft/index.ts";
import { ProtobufError, raftpb } from "../../../wire/protobuf/index.ts";
import { entryOverheadBytes, frameEntriesMax, messageBytesMax, sharedFramesBytesMax } from "../limits.ts";
import { ByteQueue } from "./byte-queue.ts";
import { decodeMessage, encodeEntries, encodeMessage, putLength } from "./message.ts";

export const frameTypes = { heartbeat: 0, entries: 1, message: 2 } as const;

/** Type and count, or type and length. */
const frameHeadBytes = 1 + 8;

const heartbeat = Buffer.from([frameTypes.heartbeat]);

/** Encodes messages for one kind of stream. */
export interface StreamEncoder {
  /** The bytes of a message, in pieces that must not be changed. */
  encode(message: Message): readonly Buffer[];
  readonly heartbeat: Buffer;
}

interface EncodedEntries {
  readonly count: number;
  readonly last: Entry;
  readonly bytes: Buffer;
}

/**
 * Caches encoded entries until `clear`, so that entries for several followers are encoded once. A range is identified
 * by its first and last entry objects: if those are identical, so are all entries between them.
 */
export class EntryFrames {
  readonly #byFirst = new Map<Entry, EncodedEntries>();
  #bytes = 0;

  /** A frame of the short form without its commit index. */
  frame(entries: readonly Entry[]): Buffer {
    const first = entries[0];
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return this.#encode(entries);
    const known = this.#byFirst.get(first);
    if (known !== undefined && known.last === last && known.count === entries.length) {
      return known.bytes;
    }
    const bytes = this.#encode(entries);
    if (this.#bytes + bytes.length > sharedFramesBytesMax) this.clear();
    this.#bytes += bytes.length;
    this.#byFirst.set(first, { count: entries.length, last, bytes });
    return bytes;
  }

  clear(): void {
    this.#byFirst.clear();
    this.#bytes = 0;
  }

  #encode(entries: readonly Entry[]): Buffer {
    const bytes = encodeEntries(entries, frameHeadBytes);
    bytes[0] = frameTypes.entries;
    putLength(entries.length, bytes, 1);
    return bytes;
  }
}

export class MsgAppEncoder implements StreamEncoder {
  readonly heartbeat = heartbeat;
  readonly #frames: EntryFrames;
  #term = 0;
  #index = 0;

  constructor(frames: EntryFrames) {
    this.#frames = frames;
  }

  encode(message: Message): readonly Buffer[] {
    const { term, logTerm, index, entries, commit } = message;
    if (index === this.#index && logTerm === this.#term && logTerm === term) {
      this.#index += entries.length;
      const end = Buffer.allocUnsafe(8);
      putLength(commit, end, 0);
      return [this.#frames.frame(entries), end];
    }
    this.#term = term;
    this.#index = entries.at(-1)?.index ?? index;
    const bytes = encodeMessage(message);
    const head = Buffer.allocUnsafe(frameHeadBytes);
    head[0] = frameTypes.message;
    putLength(bytes.length, head, 1);
    return [head, bytes];
  }
}

// Reads a msgapp stream, in the format above.

/** Decodes the bytes of a stream. */
export interface StreamDecoder {
  /**
   * Messages have views of `chunk`, which must not be changed any more. Heartbeats of the link are not delivered.
   * @throws {PeerProtocolError} The stream can no longer be used.
   */
  push(chunk: Buffer, deliver: (message: ReceivedMessage) => void): void;
}

/** What the next bytes are. */
type Awaiting =
  | { readonly unit: "type" }
  | { readonly unit: "count" }
  | { readonly unit: "entryLength" }
  | { readonly unit: "entry"; readonly bytes: number }
  | { readonly unit: "commit" }
  | { readonly unit: "messageLength" }
  | { readonly unit: "message"; readonly bytes: number };

const typeNext: Awaiting = { unit: "type" };
const countNext: Awaiting = { unit: "count" };
const entryLengthNext: Awaiting = { unit: "entryLength" };
const commitNext: Awaiting = { unit: "commit" };
const messageLengthNext: Awaiting = { unit: "messageLength" };

/** A 64-bit big-endian number of at most `max`. */
export function readLength(queue: ByteQueue, max: number): number {
  const { bytes, at } = queue;
  const value = bytes.readUInt32BE(at) * 0x1_0000_0000 + bytes.readUInt32BE(at + 4);
  if (value <= max) return value;
  throw new PeerProtocolError(`Invalid number ${value} in a raft stream; expected at most ${max}`);
}

/** Invalid protobuf from a member is a protocol error. */
export function asProtocolError(error: unknown): unknown {
  return error instanceof ProtobufError ? new PeerProtocolError(error.message, { cause: error }) : error;
}

export class MsgAppDecoder implements StreamDecoder {
  readonly #queue = new ByteQueue();
  /** Sender and receiver, which the short form omits. */
  readonly #ends: { readonly from: bigint; readonly to: bigint };
  #awaiting = typeNext;
  /** The term and the previous log index that the next short-form frame implies. */
  #term = 0;
  #index = 0;
  /** The entries read so far from the current short-form frame. */
  #entries: ReceivedEntry[] = [];
  #entriesLeft = 0;
  #entryBytesLeft = 0;

  constructor(ends: { readonly from: bigint; readonly to: bigint }) {
    this.#ends = ends;
  }

  push(chunk: Buffer, deliver: (message: ReceivedMessage) => void): void {
    this.#queue.push(chunk);
    try {
      while (this.#advance(deliver)) {
        // Each step reads one unit.
      }
    } catch (error) {
      throw asProtocolError(error);
    }
  }

  #advance(deliver: (message: ReceivedMessage) => void): boolean {
    const queue = this.#queue;
    const awaiting = this.#awaiting;
    switch (awaiting.unit) {
      case "type":
        if (!queue.ready(1)) return false;
        this.#awaiting = this.#afterType(queue.bytes[queue.at]!);
        return true;
      case "count":
        if (!queue.ready(8)) return false;
        this.#entriesLeft = readLength(queue, frameEntriesMax);
        this.#entryBytesLeft = messageBytesMax;
        this.#entries = [];
        this.#awaiting = this.#entriesLeft === 0 ? commitNext : entryLengthNext;
        return true;
      case "entryLength":
        if (!queue.ready(8)) return false;
        return this.#takeEntry(readLength(queue, this.#entryBytesLeft));
      case "entry":
        return this.#takeEntry(awaiting.bytes);
      case "commit":
        if (!queue.ready(8)) return false;
        deliver(this.#entriesMessage(readLength(queue, Number.MAX_SAFE_INTEGER)));
        this.#awaiting = typeNext;
        return true;
      case "messageLength":
        if (!queue.ready(8)) return false;
        this.#awaiting = { unit: "message", bytes: readLength(queue, messageBytesMax) };
        return true;
      case "message":
        if (!queue.ready(awaiting.bytes)) return false;
        deliver(this.#takeMessage(awaiting.bytes));
        this.#awaiting = typeNext;
        return true;
    }
  }

  #afterType(type: number): Awaiting {
    if (type === frameTypes.heartbeat) return typeNext;
    if (type === frameTypes.entries) return countNext;
    if (type === frameTypes.message) return messageLengthNext;
    throw new PeerProtocolError(`Cannot read type ${type} in a msgapp stream`);
  }

  #takeEntry(bytes: number): boolean {
    if (!this.#queue.ready(bytes)) {
      this.#awaiting = { unit: "entry", bytes };
      return false;
    }
    const { bytes: from, at } = this.#queue;
    this.#entries.push(raftpb.Entry.decode(from, at, at + bytes));
    this.#entryBytesLeft -= Math.min(this.#entryBytesLeft, bytes + entryOverheadBytes);
    this.#awaiting = --this.#entriesLeft === 0 ? commitNext : entryLengthNext;
    return true;
  }

  #entriesMessage(commit: number): ReceivedMessage {
    const entries = this.#entries;
    const index = this.#index;
    this.#entries = [];
    this.#index += entries.length;
    return {
      type: MessageType.app,
      to: this.#ends.to,
      from: this.#ends.from,
      term: this.#term,
      logTerm: this.#term,
      index,
      entries,
      commit,
      snapshot: undefined,
      reject: false,
      rejectHint: 0,
      context: undefined,
    };
  }

  #takeMessage(bytes: number): ReceivedMessage {
    const { bytes: from, at } = this.#queue;
    const message = decodeMessage(from, at, at + bytes);
    this.#term = message.term;
    this.#index = message.entries.at(-1)?.index ?? message.index;
    return message;
  }
}

/** A member sent invalid raft traffic. The invalid message is not delivered, and the connection is closed. */
export class PeerProtocolError extends Error {
  override readonly name = "PeerProtocolError";
}
