import { type Cancellable, EtcdError, Semaphore } from "../../../platform/base/index.ts";
import { allTxns } from "../../../store/apply/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

/** A transaction is costly if applying it reads more values than this, besides those of single-key comparisons. */
const cheapValuesMax = 32;

interface CostlyTxnDeps {
  countKeys(range: Pick<etcdserverpb.Compare, "key" | "rangeEnd">): number;
  /** See `ReadBarrier.wait`. */
  catchUp(): Promise<void> | undefined;
}

/**
 * A small transaction can take every member seconds to apply, if it compares large ranges or keeps large values. A
 * committed entry cannot be cancelled, so a flood of them would stop all writes long after its clients have left. A
 * member therefore has only one of them in the log at a time.
 */
export class CostlyTxns {
  readonly #deps: CostlyTxnDeps;
  readonly #running = new Semaphore(1);

  constructor(deps: CostlyTxnDeps) {
    this.#deps = deps;
  }

  /** Calls `write`. A costly transaction first waits until the previous costly transaction has finished. */
  run<Result>(txn: etcdserverpb.TxnRequest, write: () => Promise<Result>, caller?: Cancellable): Promise<Result> {
    if (!this.#isCostly(txn)) return write();
    return new Promise((resolve, reject) => {
      const job = async (): Promise<void> => {
        try {
          resolve(await write());
        } catch (error) {
          reject(error);
          // After a timeout the entry may still be in the log, so the semaphore is held until this member catches up.
          for (let last = error; isTimeout(last);) last = await this.#deps.catchUp()?.catch((next: unknown) => next);
        }
      };
      this.#running.run(job, caller).catch(reject);
    });
  }

  #isCostly(txn: etcdserverpb.TxnRequest): boolean {
    let values = 0;
    for (const { compare, success, failure } of allTxns(txn)) {
      for (const range of compare) {
        if (range.rangeEnd.length > 0 && values <= cheapValuesMax) values += this.#deps.countKeys(range);
      }
      for (const { requestPut } of success) if (requestPut?.ignoreValue) values++;
      for (const { requestPut } of failure) if (requestPut?.ignoreValue) values++;
    }
    return values > cheapValuesMax;
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof EtcdError && error.kind.startsWith("Timeout");
}
