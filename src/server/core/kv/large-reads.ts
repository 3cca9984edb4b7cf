import { type Cancellable, type Clock, etcdError, type Reservation, Semaphore } from "../../../platform/base/index.ts";
import {
  keptBytesDefault,
  type OperationResult,
  type PendingReads,
  type ResponseRoom,
} from "../../../store/apply/index.ts";
import { CompactedError, type HeldHistory, heldStepBytes, type Reading } from "../../../store/mvcc/index.ts";
import { PacedReader } from "./paced-reader.ts";
import { ReadTurns } from "./read-turns.ts";

/**
 * The maximum number of large responses that are measured or sorted at once. Waiting reads hold only their requests.
 */
export const largeReadsMax = 8;

/** A client that receives a response at its own pace. A read without a client keeps its whole result in memory. */
export interface ReadClient extends Cancellable {
  readonly isCancelled: boolean;
  readonly memory: Pick<Reservation, "tryGrow" | "grow" | "shrink" | "isShort">;
  /** `listener` runs once, when the response was sent or dropped. */
  onClosed(listener: () => void): void;
}

const unlimitedRoom: ResponseRoom = {
  memory: { tryGrow: () => true, shrink() {} },
  keptBytesMax: Number.POSITIVE_INFINITY,
};

interface Running {
  readonly reads: PendingReads;
  readonly client: ReadClient | undefined;
}

/** Runs the reads of a member that take more than one step. */
export class LargeReads {
  readonly turns: ReadTurns;
  readonly keptBytesMax: number;
  readonly #running = new Semaphore(largeReadsMax);

  constructor(clock: Pick<Clock, "yield" | "monotonicMs">, keptBytesMax: number = keptBytesDefault) {
    this.turns = new ReadTurns(clock);
    this.keptBytesMax = keptBytesMax;
  }

  pace<Item>(reading: Reading<Item>, held: HeldHistory): PacedReader<Item> {
    return new PacedReader(reading, { held, turns: this.turns });
  }

  roomOf(client: ReadClient | undefined): ResponseRoom {
    if (client === undefined) return unlimitedRoom;
    const { memory } = client;
    // A result that is streamed from the store needs only `heldStepBytes`. Keeping more in memory is an optimization,
    // which is dropped when memory is short.
    return { memory, keptBytesMax: memory.isShort ? Math.min(this.keptBytesMax, heldStepBytes) : this.keptBytesMax };
  }

  /** Runs `job` once fewer than `largeReadsMax` jobs are running. */
  whenFree<Result>(job: () => Promise<Result>, client: ReadClient | undefined): Promise<Result> {
    return this.#running.run(job, client);
  }

  /**
   * Runs a read to its end, and releases the held history once the result no longer needs it. `isAdmitted` means that
   * the caller is already inside `whenFree`. Otherwise the read queues there when it first pauses.
   * @throws {EtcdError | BackendError}
   */
  async run<Result extends OperationResult>(
    reading: Reading<never, Result>,
    { reads, client, isAdmitted }: Running & { readonly isAdmitted: boolean },
  ): Promise<Result> {
    const { held } = reads;
    const work = explainRelease(reading, client);
    let result: Result | undefined;
    try {
      client?.onClosed(() => held.release());
      const rest = (): Promise<Result | undefined> => Promise.resolve(this.pace(asItem(work), held).next());
      result = isAdmitted ? await rest() : ((await this.#begin(work, held)) ?? (await this.whenFree(rest, client)));
      return { ...result!, reservedBytes: reads.keptBytes };
    } finally {
      if (result === undefined || !reads.hasStored) held.release();
    }
  }

  /**
   * Runs `work` up to its first pause without queueing, so that a small read never waits behind large reads.
   * @returns undefined if `work` has paused
   */
  async #begin<Result>(work: Reading<never, Result>, held: HeldHistory): Promise<Result | undefined> {
    let step = work.next();
    while (!step.done && step.value !== undefined) {
      step = await this.turns.whenLoaded({ held, pages: step.value.pages }, () => work.next());
    }
    return step.done ? step.value : undefined;
  }

  /**
   * Reads what the response of an applied request still lacks.
   * @throws {EtcdError} AppliedWithoutResponse, as any other error might make the client repeat the request
   */
  complete<Result extends OperationResult>(result: Result, client: ReadClient | undefined): Result | Promise<Result> {
    if (result.deferred === undefined) return result;
    const { reads, createdRevision } = result.deferred;
    const work = fill(result, reads.run(this.roomOf(client)));
    return this.run(work, { reads, client, isAdmitted: false }).catch((cause: unknown) => {
      throw etcdError("AppliedWithoutResponse", { createdRevision, cause });
    });
  }
}

function* asItem<Result>(work: Reading<never, Result>): Reading<Result> {
  yield yield* work;
}

/** Returns `result` after `work` has filled it in. */
export function* fill<Result>(result: Result, work: Reading<never>): Reading<never, Result> {
  yield* work;
  return result;
}

/**
 * Translates the CompactedError that a valid read gets when its history is released early. That happens when the client
 * has cancelled, or when a compaction has stopped waiting for the read.
 */
function* explainRelease<Result>(work: Reading<never, Result>, client: ReadClient | undefined): Reading<never, Result> {
  try {
    return yield* work;
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error;
    throw etcdError(client?.isCancelled ? "Canceled" : "RequestTooManyRequests");
  }
}
