import type { Clock } from "../../../../platform/base/index.ts";
import type { EtcdMetrics } from "../../../../platform/host/index.ts";
import type { etcdserverpb } from "../../../../wire/protobuf/index.ts";
import type { Member } from "../../../core/index.ts";

type Counts = Member["v2"]["counts"];

/** The store's counts, by the actions that upstream etcd names in its metrics. */
const writes = {
  set: ["setsSuccess", "setsFail"],
  create: ["createSuccess", "createFail"],
  update: ["updateSuccess", "updateFail"],
  delete: ["deleteSuccess", "deleteFail"],
  compareAndSwap: ["compareAndSwapSuccess", "compareAndSwapFail"],
  compareAndDelete: ["compareAndDeleteSuccess", "compareAndDeleteFail"],
} as const satisfies Readonly<Record<string, readonly [keyof Counts, keyof Counts]>>;

/** Counts requests to /v2/keys, except waits, and shows the counts of the store. */
export class KeyMetrics {
  readonly #metrics: EtcdMetrics;
  readonly #clock: Clock;

  constructor(metrics: EtcdMetrics, { member, clock }: { readonly member: Pick<Member, "v2">; readonly clock: Clock }) {
    this.#metrics = metrics;
    this.#clock = clock;
    const from = (name: keyof Counts) => (): number => member.v2.counts[name];
    metrics.etcd_debugging_store_watchers.readFrom(from("watchers"));
    metrics.etcd_debugging_store_expires_total.readFrom(from("expireCount"));
    metrics.etcd_debugging_store_reads_total.labels("get").readFrom(from("getsSuccess"));
    metrics.etcd_debugging_store_reads_failed_total.labels("get").readFrom(from("getsFail"));
    for (const [action, [succeeded, failed]] of Object.entries(writes)) {
      metrics.etcd_debugging_store_writes_total.labels(action).readFrom(from(succeeded));
      metrics.etcd_debugging_store_writes_failed_total.labels(action).readFrom(from(failed));
    }
  }

  waits(): void {
    this.#metrics.etcd_debugging_store_watch_requests_total.inc();
  }

  /** Counts a request, and returns a function that must be called with the HTTP status of the response. */
  received({ method, quorum }: etcdserverpb.Request): (status: number) => void {
    const { etcd_http_received_total, etcd_http_failed_total } = this.#metrics;
    const name = method === "GET" && quorum ? "QGET" : method;
    const startMs = this.#clock.monotonicMs();
    etcd_http_received_total.labels(name).inc();
    return (status) => {
      if (status >= 300) {
        etcd_http_failed_total.labels(String(status), name).inc();
        return;
      }
      const seconds = (this.#clock.monotonicMs() - startMs) / 1_000;
      this.#metrics.etcd_http_successful_duration_seconds.labels(name).observe(seconds);
    };
  }
}
