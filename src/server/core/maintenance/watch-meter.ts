import type { Clock } from "../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../platform/host/index.ts";
import type { WriteResult } from "../../../store/mvcc/index.ts";
import type { CatchUpResult, WatchHub } from "../../../store/watch/index.ts";

/**
 * Drives the hub, which has no clock, and records how long it takes to send. One measurement covers all watchers of a
 * revision: reading the clock for each would slow down the fan-out.
 */
export class WatchMeter {
  readonly #hub: WatchHub;
  readonly #clock: Clock;
  readonly #metrics: EtcdMetrics;

  constructor(hub: WatchHub, { clock, metrics }: { readonly clock: Clock; readonly metrics: EtcdMetrics }) {
    this.#hub = hub;
    this.#clock = clock;
    this.#metrics = metrics;
  }

  get hasStreams(): boolean {
    return this.#hub.hasStreams;
  }

  notify(written: WriteResult): void {
    if (this.hasStreams) this.#measureEvents(() => this.#hub.notify(written));
    else this.#hub.notify(written);
  }

  catchUp(): CatchUpResult {
    return this.#measureEvents(() => this.#hub.catchUp());
  }

  tick(nowMs: number): void {
    if (!this.#hub.tick(nowMs)) return;
    const seconds = (this.#clock.monotonicMs() - nowMs) / 1_000;
    this.#metrics.etcd_debugging_server_watch_send_loop_progress_duration_seconds.observe(seconds);
  }

  #measureEvents<Result>(send: () => Result): Result {
    const sentBefore = this.#hub.eventsSent;
    const startMs = this.#clock.monotonicMs();
    const result = send();
    const events = this.#hub.eventsSent - sentBefore;
    if (events === 0) return result;
    const seconds = (this.#clock.monotonicMs() - startMs) / 1_000;
    const metrics = this.#metrics;
    metrics.etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds.observe(seconds);
    metrics.etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds.observe(seconds / events);
    return result;
  }
}
