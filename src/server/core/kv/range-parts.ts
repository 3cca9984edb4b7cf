import { type RangeResult, readInOrder, readLimit } from "../../../store/apply/index.ts";
import {
  type HeldHistory,
  heldStepBytes,
  heldStepRecords,
  isMissing,
  type Payload,
  type Reading,
} from "../../../store/mvcc/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";
import type { ReadClient } from "./large-reads.ts";
import type { PacedReader } from "./paced-reader.ts";
import { openRange, type ReadDeps, readLarge } from "./read.ts";
import { rethrowForClient } from "./read-error.ts";

interface PartsDeps extends ReadDeps {
  readonly client: ReadClient;
  /** Throws once the client is no longer allowed to read the range. */
  checkAccess(): void;
}

interface PartsSource {
  /** The fields of the whole response except the key-values. */
  readonly totals: RangeResult;
  readonly count: number;
  /** Reads the key-values. It may be undefined if there are none. */
  readonly reader: PacedReader<readonly Payload[]> | undefined;
}

/**
 * The response to a range in parts, all at one revision, of any size: only one part is in memory. Requests that filter
 * are not supported. The history is held until the client's call is closed.
 */
export class RangeParts {
  readonly #source: PartsSource;
  readonly #checkAccess: () => void;
  #leftCount: number;

  /** @throws {EtcdError} Compacted, FutureRev */
  static async open(deps: PartsDeps, request: etcdserverpb.RangeRequest): Promise<RangeParts> {
    try {
      const isSorted = request.sortTarget !== etcdserverpb.SortTarget.KEY;
      return new RangeParts(isSorted ? await openSorted(deps, request) : openInOrder(deps, request), deps.checkAccess);
    } catch (error) {
      rethrowForClient(error);
    }
  }

  private constructor(source: PartsSource, checkAccess: () => void) {
    this.#source = source;
    this.#checkAccess = checkAccess;
    this.#leftCount = source.count;
  }

  /** The next part; the last one has the totals. @throws {EtcdError} Compacted, if the client was too slow */
  async next(): Promise<{ readonly part: RangeResult; readonly isLast: boolean }> {
    const { totals, reader } = this.#source;
    const payloads = (await reader?.next()) ?? [];
    this.#checkAccess();
    this.#leftCount -= payloads.length;
    const isLast = this.#leftCount === 0 || payloads.length === 0;
    return { part: isLast ? { ...totals, payloads } : { ...totals, more: false, count: 0, payloads }, isLast };
  }
}

function openInOrder({ store, largeReads, client }: PartsDeps, request: etcdserverpb.RangeRequest): PartsSource {
  const { query, totals, held } = openRange(store, request);
  client.onClosed(() => held.release());
  const count = request.countOnly ? 0 : Math.min(totals.count, readLimit(request));
  const reader = largeReads.pace(joinSteps(readInOrder({ held, query, request }, count), held), held);
  return { totals: { ...totals, more: count > 0 && count < totals.count }, count, reader };
}

/** No key-value can be sent before all keys are sorted. */
async function openSorted(deps: PartsDeps, request: etcdserverpb.RangeRequest): Promise<PartsSource> {
  const { largeReads, client } = deps;
  const room = { memory: client.memory, keptBytesMax: 0 };
  const { stored, ...totals } = await largeReads.whenFree(() => readLarge(deps, request, room), client);
  const reader = stored && largeReads.pace(joinSteps(stored.read(), stored.held), stored.held);
  return { totals, count: stored?.count ?? 0, reader };
}

/**
 * Merges the output of small steps into larger parts. A step ends at each page that is not in memory, so it may yield
 * too little for a message of its own.
 */
function* joinSteps(steps: Reading<readonly Payload[]>, held: HeldHistory): Reading<readonly Payload[]> {
  const part: Payload[] = [];
  let bytes = 0;
  for (const step of steps) {
    if (step === undefined || isMissing(step)) {
      yield step;
      continue;
    }
    for (const { start, end } of step) bytes += end - start;
    const isFull = bytes >= heldStepBytes || part.length + step.length >= heldStepRecords;
    part.push(...(isFull ? step : held.retain(step)));
    if (isFull) bytes = 0;
    yield isFull ? part.splice(0) : undefined;
  }
  if (part.length > 0) yield part;
}
