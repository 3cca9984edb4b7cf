import { protocolError } from "./client-rules.ts";
import { Flag } from "./frame.ts";
import { paddingBytes } from "./frame-fields.ts";
import { HeaderAssembly } from "./header-assembly.ts";
import type { Http2Limits } from "./limits.ts";

/** A header block, located at `bytes[start..end)`. */
export interface BlockBytes {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

type OnBlock = (streamId: number, isLast: boolean, block: BlockBytes) => void;

/** Joins a server's HEADERS and CONTINUATION frames to header blocks. The caller checks the order of frames. */
export class HeaderBlocks {
  readonly #limits: Http2Limits;
  readonly #onBlock: OnBlock;
  #assembly: HeaderAssembly | undefined;

  constructor(limits: Http2Limits, onBlock: OnBlock) {
    this.#limits = limits;
    this.#onBlock = onBlock;
  }

  /** The stream whose block is not finished. */
  get openStreamId(): number | undefined {
    return this.#assembly?.streamId;
  }

  onHeaders(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    let from = start;
    const to = (flags & Flag.padded) === 0 ? end : end - paddingBytes(bytes, from++, end);
    if ((flags & Flag.priority) !== 0) from += 5;
    if (from > to) throw protocolError("HEADERS is shorter than its padding and priority");
    const isLast = (flags & Flag.endStream) !== 0;
    if ((flags & Flag.endHeaders) !== 0) {
      this.#onBlock(streamId, isLast, { bytes, start: from, end: to });
      return;
    }
    this.#assembly = new HeaderAssembly(this.#limits, { streamId, isLast });
    this.#assembly.add(bytes.subarray(from, to));
  }

  onContinuation(flags: number, fragment: Buffer): void {
    const assembly = this.#assembly!;
    assembly.add(fragment);
    if ((flags & Flag.endHeaders) === 0) return;
    this.#assembly = undefined;
    const bytes = assembly.block();
    this.#onBlock(assembly.streamId, assembly.isLast, { bytes, start: 0, end: bytes.length });
  }
}
