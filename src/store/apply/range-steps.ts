// Reads of a range from a held part of the history, one step at a time.
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import {
  continueAt,
  type HeldHistory,
  heldStepRecords,
  isMissing,
  type Key,
  type Missing,
  type Moment,
  type Payload,
  type RangeQuery,
  type Reading,
  readLoaded,
  withoutValue,
} from "../mvcc/index.ts";
import { buildFilter } from "./range.ts";

type RangeRequest = etcdserverpb.RangeRequest;

/** A range at a fixed point in the history. */
export type HeldQuery = RangeQuery & Moment;

/** The key-values of a query in its order, up to its limit. */
export class RangeSteps {
  readonly #held: HeldHistory;
  #rest: HeldQuery | undefined;
  #left: number;

  constructor(held: HeldHistory, query: HeldQuery) {
    this.#held = held;
    this.#rest = query;
    this.#left = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
  }

  get isDone(): boolean {
    return this.#rest === undefined || this.#left === 0;
  }

  /** Reads one step (see `HeldHistory.range`). An empty result does not mean the end, so check `isDone`. */
  next({ recordsMax = heldStepRecords, sizesOnly = false } = {}): readonly Payload[] | Missing {
    const bounds = { recordsMax: Math.min(recordsMax, this.#left), sizesOnly };
    const step = this.#held.range(this.#rest!, bounds);
    if (isMissing(step)) return step;
    this.#rest = step.nextKey === undefined ? undefined : continueAt(this.#rest!, step.nextKey);
    this.#left -= step.payloads.length;
    return step.payloads;
  }
}

/** Removes the values if the request sets `keys_only`. */
export function toShown({ keysOnly }: RangeRequest, payloads: readonly Payload[]): readonly Payload[] {
  return keysOnly ? payloads.map(withoutValue) : payloads;
}

interface Source {
  readonly held: HeldHistory;
  readonly query: HeldQuery;
  readonly request: RangeRequest;
}

/** The first `count` key-values that pass the request's filters. */
export function* readInOrder({ held, query, request }: Source, count: number): Reading<readonly Payload[]> {
  const isWanted = buildFilter(request);
  const steps = new RangeSteps(held, isWanted === undefined ? { ...query, limit: count } : query);
  for (let left = count; left > 0 && !steps.isDone;) {
    const found = yield* readLoaded(() => steps.next());
    const payloads = isWanted === undefined ? found : found.filter(isWanted).slice(0, left);
    left -= payloads.length;
    yield payloads.length === 0 ? undefined : toShown(request, payloads);
  }
}

/** The key-values of these keys, which are all alive. */
export function* readKeys({ held, query, request }: Source, keys: readonly Key[]): Reading<readonly Payload[]> {
  for (let at = 0; at < keys.length;) {
    const next = keys.slice(at, at + heldStepRecords);
    const payloads = (yield* readLoaded(() => held.keys(next, query))) as readonly Payload[];
    at += payloads.length;
    yield toShown(request, payloads);
  }
}
