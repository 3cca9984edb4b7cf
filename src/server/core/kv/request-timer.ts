import type { Clock, MonotonicMs } from "../../../platform/base/index.ts";
import type { EtcdMetrics, Histogram } from "../../../platform/host/index.ts";

/** Records durations in the series of a histogram with the label `success`, which appear at their first use. */
export class RequestTimer {
  readonly #clock: Clock;
  readonly #findSeries: (success: string) => Histogram;
  #succeeded: Histogram | undefined;
  #failed: Histogram | undefined;

  constructor(clock: Clock, findSeries: (success: string) => Histogram) {
    this.#clock = clock;
    this.#findSeries = findSeries;
  }

  succeeded(startedMs: MonotonicMs): void {
    this.#succeeded ??= this.#findSeries("true");
    this.#succeeded.observe((this.#clock.monotonicMs() - startedMs) / 1_000);
  }

  failed(startedMs: MonotonicMs): void {
    this.#failed ??= this.#findSeries("false");
    this.#failed.observe((this.#clock.monotonicMs() - startedMs) / 1_000);
  }

  /** Runs `work` and records the time from `startedMs` to its end. A synchronous result is returned synchronously. */
  measure<Result>(startedMs: MonotonicMs, work: () => Result): Result {
    try {
      const result = work();
      if (result instanceof Promise) {
        result.then(
          () => this.succeeded(startedMs),
          () => this.failed(startedMs),
        );
      } else this.succeeded(startedMs);
      return result;
    } catch (error) {
      this.failed(startedMs);
      throw error;
    }
  }
}

/** The timers of etcd_server_request_duration_seconds. */
export class RequestTimers {
  readonly #clock: Clock;
  readonly #family: EtcdMetrics["etcd_server_request_duration_seconds"];
  readonly #timers = new Map<string, RequestTimer>();

  constructor(clock: Clock, metrics: Pick<EtcdMetrics, "etcd_server_request_duration_seconds">) {
    this.#clock = clock;
    this.#family = metrics.etcd_server_request_duration_seconds;
  }

  /** @param kind - a field of InternalRaftRequest, or `readonlyTxn`; the label begins with a capital letter */
  find(kind: string): RequestTimer {
    let timer = this.#timers.get(kind);
    if (timer === undefined) {
      const type = kind[0]!.toUpperCase() + kind.slice(1);
      timer = new RequestTimer(this.#clock, (success) => this.#family.labels(type, success));
      this.#timers.set(kind, timer);
    }
    return timer;
  }
}
