import { ClientError, LightClient, Status } from "../../client/light/index.ts";
import type { Clock, Logger, Timer } from "../../platform/base/index.ts";
import { LogRateLimiter } from "../../platform/host/index.ts";
import { tracingLimits } from "./limits.ts";
import { encodeSpans } from "./otlp.ts";
import type { Span, SpanAttributes } from "./span.ts";

const path = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
const scope = "etcd-appliance/grpc";

/** Codes after which OTLP allows another attempt. */
const retryable: ReadonlySet<number> = new Set([
  Status.cancelled,
  Status.deadlineExceeded,
  Status.aborted,
  Status.outOfRange,
  Status.unavailable,
  Status.dataLoss,
]);

interface ExporterOptions {
  /** `host:port` */
  readonly address: string;
  readonly resource: SpanAttributes;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Sends spans to a collector in batches. A batch stays in the queue while the collector is unavailable, and is retried
 * with backoff. Spans beyond the queue's limit are dropped: requests never wait for the collector.
 */
export class Exporter {
  readonly #options: ExporterOptions;
  readonly #client: LightClient;
  readonly #logLimiter: LogRateLimiter;
  readonly #queue: Span[] = [];
  #dropped = 0;
  /** The delay before the next retry, or 0 if the last export needs no retry. */
  #retryMs = 0;
  #timer: Timer | undefined;
  #sending: Promise<void> | undefined;
  #isStopped = false;

  /** Does not connect yet. @throws {TypeError} for an invalid address */
  constructor(options: ExporterOptions) {
    this.#options = options;
    this.#client = new LightClient({ endpoints: [options.address], whenUnreachable: "fail" });
    this.#logLimiter = new LogRateLimiter(options.clock);
  }

  add(span: Span): void {
    if (this.#queue.length >= tracingLimits.queuedSpansMax) {
      this.#dropped += 1;
      return;
    }
    this.#queue.push(span);
    this.#schedule();
  }

  /** Stops the exporter after one last attempt to send all queued spans. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#sending;
    if (this.#queue.length > 0) await this.#export(tracingLimits.lastExportMaxMs);
    this.#client.close();
  }

  /** Schedules the next export. Only one export is in flight at a time. */
  #schedule(): void {
    if (this.#isStopped || this.#sending !== undefined || this.#queue.length === 0) return;
    if (this.#retryMs === 0 && this.#queue.length >= tracingLimits.batchSpansMax) this.#send();
    else this.#timer ??= this.#options.clock.after(this.#retryMs || tracingLimits.batchMs, () => this.#send());
  }

  #send(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#sending = this.#export(tracingLimits.exportMaxMs).then(() => {
      this.#sending = undefined;
      this.#schedule();
    });
  }

  async #export(timeoutMs: number): Promise<void> {
    const spans = this.#queue.slice(0, this.#isStopped ? undefined : tracingLimits.batchSpansMax);
    const failure = await this.#call(spans, timeoutMs);
    const { retryMs, retryMsMax } = tracingLimits;
    if (failure instanceof ClientError && retryable.has(failure.code) && !this.#isStopped) {
      this.#retryMs = Math.min(Math.max(2 * this.#retryMs, retryMs), retryMsMax);
    } else {
      this.#retryMs = 0;
      this.#queue.splice(0, spans.length);
      if (failure !== undefined) this.#dropped += spans.length;
    }
    if (failure !== undefined || this.#dropped > 0) this.#warn(failure?.message ?? "the queue was full");
  }

  /** @returns why the collector has not accepted the spans */
  async #call(spans: readonly Span[], timeoutMs: number): Promise<Error | undefined> {
    const message = encodeSpans(spans, { resource: this.#options.resource, scope });
    try {
      await this.#client.call(path, { timeoutMs }, (connection, metadata, limit) =>
        connection.send({ path, message, metadata }, limit),
      );
      return undefined;
    } catch (error) {
      return error as Error;
    }
  }

  #warn(error: string): void {
    if (this.#logLimiter.admit("lost") === undefined) return;
    const { logger, address } = this.#options;
    logger.warn("cannot export traces to the collector", { address, "dropped-spans": this.#dropped, error });
    this.#dropped = 0;
  }
}
