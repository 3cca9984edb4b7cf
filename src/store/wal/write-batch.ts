// Records that go to the disk in one write, and the callers that wait for them.

import type { HardState } from "../../raft/index.ts";
import { recordTypes } from "./frame.ts";
import type { RecordEncoder } from "./record-encoder.ts";
import type { WalSegment } from "./segments.ts";

interface Waiter {
  resolve(): void;
  reject(error: Error): void;
}

/** The end of a WAL, where the next record goes. */
export interface LogPosition {
  readonly segment: WalSegment;
  /** Byte offset in the segment's file. */
  readonly offset: number;
  /** Running checksum of all records. */
  readonly crc: number;
  /** Index of the last entry, or of a snapshot mark that replaced the log. */
  readonly lastIndex: number;
  readonly hardState: HardState;
}

export class WriteBatch {
  readonly encoder: RecordEncoder;
  /** The batch begins a segment: `start` is its byte 0. */
  readonly opensSegment: boolean;
  /** Where the WAL ended before the batch. */
  readonly start: LogPosition;
  /** Where the WAL ends after the batch. */
  end: LogPosition;
  waiters: Waiter[] = [];
  /** Whether the batch must be synced before its waiters are resolved. */
  mustBeDurable: boolean;
  /** The number of bytes written without a sync. A durable write repeats them, because it syncs only its own range. */
  writtenBytes = 0;

  constructor(encoder: RecordEncoder, start: LogPosition, opensSegment = false) {
    encoder.reset(start.crc);
    this.encoder = encoder;
    this.start = start;
    this.end = start;
    this.opensSegment = opensSegment;
    this.mustBeDurable = opensSegment;
  }

  get isEmpty(): boolean {
    return this.encoder.length === 0;
  }

  /** Records the new end of the WAL after records were encoded. */
  extended(to: { readonly lastIndex: number; readonly hardState: HardState }): void {
    const { segment, offset } = this.start;
    const { crc, length } = this.encoder;
    const { lastIndex, hardState } = to;
    this.end = { segment, offset: offset + length, crc, lastIndex, hardState };
  }
}

/** The records every segment begins with. The hard state is left out while there is none. */
export function encodeSegmentHead(
  encoder: RecordEncoder,
  head: { readonly metadata: Buffer; readonly hardState: HardState },
): void {
  encoder.crcRecord();
  encoder.data(recordTypes.metadata, head.metadata);
  const { term, vote, commit } = head.hardState;
  if (term !== 0 || vote !== 0n || commit !== 0) encoder.hardState(head.hardState);
}
