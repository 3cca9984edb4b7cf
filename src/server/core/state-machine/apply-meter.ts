import type { Clock, EtcdError, Logger } from "../../../platform/base/index.ts";
import { type Histogram, LogRateLimiter, type Metrics } from "../../../platform/host/index.ts";
import { kindOf, type RequestKind } from "../../../store/apply/index.ts";
import type { etcdserverpb } from "../../../wire/protobuf/index.ts";

type InternalRaftRequest = etcdserverpb.InternalRaftRequest;

interface MeterDeps {
  readonly metrics: Pick<Metrics, "etcd" | "stages">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** `--experimental-warning-apply-duration`: a request that takes longer is counted and logged as slow. */
  readonly warnApplyMs: number;
}

/** Measures how long requests take to apply, and logs slow ones, once per burst. */
export class ApplyMeter {
  readonly #deps: MeterDeps;
  readonly #logLimiter: LogRateLimiter;
  readonly #succeeded = new Map<RequestKind | undefined, Histogram>();
  readonly #failed = new Map<RequestKind | undefined, Histogram>();

  constructor(deps: MeterDeps) {
    this.#deps = deps;
    this.#logLimiter = new LogRateLimiter(deps.clock);
  }

  took(request: InternalRaftRequest, durationMs: number, rejection: EtcdError | undefined): void {
    const { metrics, clock } = this.#deps;
    metrics.stages.took("apply", durationMs, clock.monotonicMs());
    const kind = kindOf(request);
    // As in etcd: a repeated compaction counts as a success.
    const isSuccess = rejection === undefined || rejection.kind === "Compacted";
    this.#histogram(kind, isSuccess).observe(durationMs / 1_000);
    if (durationMs > this.#deps.warnApplyMs) this.#logSlow(kind, { durationMs, rejection });
  }

  #histogram(kind: RequestKind | undefined, isSuccess: boolean): Histogram {
    const known = (isSuccess ? this.#succeeded : this.#failed).get(kind);
    if (known !== undefined) return known;
    const family = this.#deps.metrics.etcd.etcd_server_apply_duration_seconds;
    const made = family.labels("v3", formatName(kind), String(isSuccess));
    (isSuccess ? this.#succeeded : this.#failed).set(kind, made);
    return made;
  }

  #logSlow(
    kind: RequestKind | undefined,
    { durationMs, rejection }: { readonly durationMs: number; readonly rejection: EtcdError | undefined },
  ): void {
    const { metrics, logger, warnApplyMs } = this.#deps;
    metrics.etcd.etcd_server_slow_apply_total.inc();
    const heldBack = this.#logLimiter.admit("slow apply");
    if (heldBack === undefined) return;
    logger.warn("apply request took too long", {
      took: `${Math.round(durationMs)}ms`,
      "expected-duration": `${warnApplyMs}ms`,
      request: formatName(kind),
      ...(rejection !== undefined && { error: rejection.message }),
      "held-back": heldBack,
    });
  }
}

/** Formats a request kind as the label in etcd's metric, such as `DeleteRange`. */
function formatName(kind: RequestKind | undefined): string {
  return kind === undefined ? "unknown" : kind[0]!.toUpperCase() + kind.slice(1);
}
