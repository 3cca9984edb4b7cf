// A revision whose events do not fit in one step. They are read and encoded as fast as the client takes them.
import { etcdError } from "../../platform/base/index.ts";
import {
  type Change,
  type HeldHistory,
  heldStepBytes,
  isMissing,
  type Payload,
  type Reading,
  readLoaded,
  type SubRange,
} from "../mvcc/index.ts";
import { encodeField } from "./event.ts";
import { gatheredBytesMax } from "./limits.ts";
import { eventsResponse, fragmentFieldBytes, type WatchPieces } from "./response.ts";

/** An output is either a complete response, or part of a streamed one, which is a "length" followed by "slice"s. */
export type LargeOutput =
  | { readonly kind: "response"; readonly pieces: WatchPieces }
  | { readonly kind: "length"; readonly bytes: number }
  | { readonly kind: "slice"; readonly bytes: Buffer };

interface LargeRevisionOptions {
  readonly revision: number;
  /** Where the watcher's changes are in the revision. */
  readonly subs: SubRange;
  readonly group: { wants(change: Change): boolean };
  /** False if the watcher does not want previous key-values, or they are compacted. */
  readonly hasPrevious: boolean;
  readonly headerField: Buffer;
  readonly idField: Buffer;
  /** Each response stays below this size; undefined if the watcher does not allow fragments. */
  readonly fragmentBytes: number | undefined;
  /** Called with the number of events in each output. */
  onSent(events: number): void;
}

export class LargeRevision {
  /** The sink uses this hold to load pages, and must release it. */
  readonly held: HeldHistory;
  readonly #options: LargeRevisionOptions;

  constructor(held: HeldHistory, options: LargeRevisionOptions) {
    this.held = held;
    this.#options = options;
  }

  /** Estimates the memory that `read` needs for buffered events, the pages of one step and their encoded copy. */
  get keptBytes(): number {
    const { fragmentBytes = gatheredBytesMax, hasPrevious } = this.#options;
    return fragmentBytes + (hasPrevious ? 4 : 2) * Math.max(heldStepBytes, this.held.largestPageBytes);
  }

  /** @throws {CompactedError} if a compaction has revoked the hold because the client was too slow */
  read(): Reading<LargeOutput> {
    const { fragmentBytes } = this.#options;
    return fragmentBytes === undefined ? this.#readWhole() : this.#readFragments(fragmentBytes);
  }

  *#readFragments(bytesMax: number): Reading<LargeOutput> {
    const { headerField, idField } = this.#options;
    const headBytes = headerField.length + idField.length + fragmentFieldBytes;
    const events: Buffer[] = [];
    let bytes = headBytes;
    for (const step of this.#readEvents()) {
      if (step === undefined || isMissing(step)) {
        yield step;
        continue;
      }
      for (const event of step) {
        if (events.length > 0 && bytes + event.length >= bytesMax) {
          yield this.#respond(events.splice(0), true);
          bytes = headBytes;
        }
        events.push(event);
        bytes += event.length;
      }
      yield;
    }
    if (events.length > 0) yield this.#respond(events, false);
  }

  /**
   * Produces one unfragmented response. A gRPC message begins with its length, so a long response needs one pass to
   * measure the events and another to send them.
   */
  *#readWhole(): Reading<LargeOutput> {
    const events: Buffer[] = [];
    let bytes = 0;
    for (const step of this.#readEvents()) {
      if (step === undefined || isMissing(step)) {
        yield step;
        continue;
      }
      for (const event of step) bytes += event.length;
      if (bytes <= gatheredBytesMax) events.push(...step);
      else events.length = 0;
      yield;
    }
    if (bytes > gatheredBytesMax) yield* this.#readSlices(bytes);
    else if (bytes > 0) yield this.#respond(events, false);
  }

  *#readSlices(eventBytes: number): Reading<LargeOutput> {
    const { headerField, idField, onSent } = this.#options;
    const head = Buffer.concat([headerField, idField]);
    yield { kind: "length", bytes: head.length + eventBytes };
    yield { kind: "slice", bytes: head };
    let leftBytes = eventBytes;
    for (const step of this.#readEvents()) {
      if (step === undefined || isMissing(step)) {
        yield step;
        continue;
      }
      const bytes = step.length === 1 ? step[0]! : Buffer.concat(step);
      leftBytes -= bytes.length;
      onSent(step.length);
      yield { kind: "slice", bytes };
      if (leftBytes === 0) return;
    }
    // The second pass found fewer bytes than the first. This happens if a compaction at this revision was already
    // running, and has removed changes that were superseded within the revision.
    throw etcdError("Compacted");
  }

  #respond(events: readonly Buffer[], isFragment: boolean): LargeOutput {
    const { headerField, idField, onSent } = this.#options;
    onSent(events.length);
    return { kind: "response", pieces: eventsResponse({ headerField, idField, events, isFragment }) };
  }

  *#readEvents(): Reading<readonly Buffer[]> {
    const { revision, subs, group } = this.#options;
    for (let first: number | undefined = subs.first; first !== undefined;) {
      const rest: SubRange = { first, last: subs.last };
      const { changes, nextSub } = yield* readLoaded(() => this.held.changes(revision, rest));
      first = nextSub;
      let wanted = changes.filter((change) => group.wants(change));
      if (wanted.length === 0) yield;
      while (wanted.length > 0) {
        const previous = yield* this.#readPrevious(wanted);
        yield previous.map((payload, at) => encodeField(wanted[at]!, wanted[at]!.isCreate ? undefined : payload));
        wanted = wanted.slice(previous.length);
      }
    }
  }

  /** Reads the previous key-values for the first few changes, and for at least one. */
  *#readPrevious(changes: readonly Change[]): Reading<never, readonly (Payload | undefined)[]> {
    const { revision, hasPrevious } = this.#options;
    if (!hasPrevious) return changes.map(() => undefined);
    const keys = changes.map(({ key }) => key);
    return yield* readLoaded(() => this.held.keys(keys, { revision: revision - 1 }));
  }
}
