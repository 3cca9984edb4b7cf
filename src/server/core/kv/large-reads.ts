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

/** Large responses that are measured or sorted at a time. The others wait, and hold only their requests. */
export const largeReadsMax = 8;

/** A client that takes a response at its own pace. Without one, all key-values of a result are in memory. */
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
    // A stored result takes one step's memory, so keeping more is only for speed.
    return { memory, keptBytesMax: memory.isShort ? Math.min(this.keptBytesMax, heldStepBytes) : this.keptBytesMax };
  }

  /** Runs `job` when few others do. */
  whenFree<Result>(job: () => Promise<Result>, client: ReadClient | undefined): Promise<Result> {
    return this.#running.run(job, client);
  }

  /**
   * Runs a reading to its end, and releases the history once the result no longer needs it. Unless it `isAdmitted` by
   * `whenFree`, it waits for that at its first pause.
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

  /** A small read waits neither for large ones nor for a turn. @returns undefined if `work` has paused */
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

/** The history was released under a valid read: its client has left, or a compaction has stopped waiting for it. */
function* explainRelease<Result>(work: Reading<never, Result>, client: ReadClient | undefined): Reading<never, Result> {
  try {
    return yield* work;
  } catch (error) {
    if (!(error instanceof CompactedError)) throw error;
    throw etcdError(client?.isCancelled ? "Canceled" : "RequestTooManyRequests");
  }
}
