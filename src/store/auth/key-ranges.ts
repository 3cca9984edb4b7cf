import type { authpb } from "../../wire/protobuf/index.ts";
import { countBefore } from "./sorted.ts";

/** This string sorts after every key, because keys have no character above \xff. */
const afterAllKeys = "\u{100}";

/** Keys from `begin` (inclusive) to `end` (exclusive). */
interface Span {
  readonly begin: string;
  readonly end: string;
}

/**
 * A range of keys as in requests and permissions: without an end, it is the key alone; `\0` means everything from the
 * key on.
 */
export interface KeyRange {
  readonly key: string;
  readonly end: string;
}

/** Keys in byte order. */
export interface OrderedKeys {
  /** Returns the first key that is greater than or equal to `key`. */
  from(key: string): string | undefined;
}

function toSpan({ key, end }: KeyRange): Span {
  if (end === "") return { begin: key, end: `${key}\0` };
  return { begin: key, end: end === "\0" ? afterAllKeys : end };
}

/** A set of covered keys. */
export interface Coverage {
  /**
   * The end of a covered range that starts at this key; undefined if the key is not covered. Keys after the end may be
   * covered too.
   */
  endFrom(key: string): string | undefined;
}

/** The union of the key ranges of several permissions. */
export class KeyRanges implements Coverage {
  /** The spans are sorted, and neither overlap nor touch each other. */
  readonly #spans: readonly Span[];

  constructor(ranges: readonly KeyRange[]) {
    // Permissions with an empty key, which old upstream members accepted, are ignored.
    const sorted = ranges.filter(({ key }) => key !== "").map(toSpan);
    sorted.sort((a, b) => (a.begin < b.begin ? -1 : a.begin > b.begin ? 1 : 0));
    const merged: Span[] = [];
    for (const span of sorted) {
      const last = merged.at(-1);
      if (last === undefined || last.end < span.begin) merged.push(span);
      else if (last.end < span.end) merged[merged.length - 1] = { ...last, end: span.end };
    }
    this.#spans = merged;
  }

  /** The greatest range end; "" if there are no ranges. */
  get lastEnd(): string {
    return this.#spans.at(-1)?.end ?? "";
  }

  endFrom(key: string): string | undefined {
    const before = countBefore(this.#spans.length, (at) => this.#spans[at]!.begin <= key);
    const end = this.#spans[before - 1]?.end;
    return end !== undefined && key < end ? end : undefined;
  }
}

/** The union of several sets of permissions: a request may span them. */
export class JoinedRanges {
  readonly #parts: readonly Coverage[];

  constructor(parts: readonly Coverage[]) {
    this.#parts = parts;
  }

  /** Whether all keys of the range are covered. For an inverted range, only the start key is checked. */
  covers(range: KeyRange): boolean {
    const { begin, end } = toSpan(range);
    let covered = this.#endFrom(begin);
    while (covered !== undefined && covered < end) covered = this.#endFrom(covered);
    return covered !== undefined;
  }

  /** Whether all of the keys are covered. The time depends on the number of ranges, not of keys. */
  coversAll(keys: OrderedKeys): boolean {
    for (let key = keys.from(""); key !== undefined;) {
      const end = this.#endFrom(key);
      if (end === undefined) return false;
      key = keys.from(end);
    }
    return true;
  }

  #endFrom(key: string): string | undefined {
    let furthest: string | undefined;
    for (const part of this.#parts) {
      const end = part.endFrom(key);
      if (end !== undefined && (furthest === undefined || end > furthest)) furthest = end;
    }
    return furthest;
  }
}

export function toKeyRange({ key, rangeEnd }: Pick<authpb.Permission, "key" | "rangeEnd">): KeyRange {
  return { key: key.toString("latin1"), end: rangeEnd.toString("latin1") };
}

/** A range that ends before it begins, or has no first key, is invalid. */
export function isGrantable({ key, end }: KeyRange): boolean {
  return key !== "" && (end === "" || end === "\0" || key < end);
}
