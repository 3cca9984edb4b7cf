import { LightClient } from "../../client/light/index.ts";
import type { Clock, Logger, Timer } from "../../platform/base/index.ts";
import { LogRateLimiter } from "../../platform/host/index.ts";
import { tracingLimits } from "./limits.ts";
import { encodeSpans } from "./otlp.ts";
import type { Span, SpanAttributes } from "./span.ts";

const path = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";
const scope = "etcd-appliance/grpc";

interface ExporterOptions {
  /** `host:port` */
  readonly address: string;
  readonly resource: SpanAttributes;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Sends spans to a collector in batches. Spans that it does not accept are dropped: requests never wait for it. */
export class Exporter {
  readonly #options: ExporterOptions;
  readonly #client: LightClient;
  readonly #logLimiter: LogRateLimiter;
  #queue: Span[] = [];
  #dropped = 0;
  #timer: Timer | undefined;
  #sending: Promise<void> | undefined;

  /** Does not connect yet. @throws {TypeError} for an invalid address */
  constructor(options: ExporterOptions) {
    this.#options = options;
    this.#client = new LightClient({ endpoints: [options.address], whenUnreachable: "fail" });
    this.#logLimiter = new LogRateLimiter(options.clock);
  }

  add(span: Span): void {
    const { batchMs, batchSpansMax, queuedSpansMax } = tracingLimits;
    if (this.#queue.length >= queuedSpansMax) {
      this.#dropped += 1;
      return;
    }
    this.#queue.push(span);
    if (this.#queue.length >= batchSpansMax) this.#send();
    else this.#timer ??= this.#options.clock.after(batchMs, () => this.#send());
  }

  /** Flushes the queued spans. */
  async stop(): Promise<void> {
    await this.#sending;
    if (this.#queue.length > 0) await this.#export(tracingLimits.lastExportMaxMs);
    this.#timer?.cancel();
    this.#client.close();
  }

  /** One message at a time: the next one follows when it has been accepted. */
  #send(): void {
    if (this.#sending !== undefined) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#sending = this.#export(tracingLimits.exportMaxMs).then(() => {
      this.#sending = undefined;
      if (this.#queue.length >= tracingLimits.batchSpansMax) this.#send();
      else if (this.#queue.length > 0) {
        this.#timer ??= this.#options.clock.after(tracingLimits.batchMs, () => this.#send());
      }
    });
  }

  async #export(timeoutMs: number): Promise<void> {
    const spans = this.#queue.splice(0, tracingLimits.batchSpansMax);
    const message = encodeSpans(spans, { resource: this.#options.resource, scope });
    try {
      await this.#client.call(path, { timeoutMs }, (connection, metadata, limit) =>
        connection.send({ path, message, metadata }, limit),
      );
    } catch (error) {
      this.#dropped += spans.length;
      const held = this.#logLimiter.admit("lost");
      if (held === undefined) return;
      this.#options.logger.warn("cannot export traces to the collector", {
        address: this.#options.address,
        "dropped-spans": this.#dropped,
        error: (error as Error).message,
      });
      this.#dropped = 0;
    }
  }
}
