import { SharedRuns } from "../../base/index.ts";
import { StageTimes } from "../stage-times.ts";
import { dataMetrics } from "./data-metrics.ts";
import { GrpcMetrics, grpcExtensiveMetrics, grpcMetrics } from "./grpc-metrics.ts";
import { memoryMetrics } from "./memory-metrics.ts";
import { networkMetrics } from "./network-metrics.ts";
import type { MetricsPage, PageEntry } from "./page.ts";
import { ProcessMetrics, processMetrics } from "./process-metrics.ts";
import { proxyMetrics } from "./proxy-metrics.ts";
import { createInstruments, type InstrumentsOf, type MetricTable } from "./rows.ts";
import { serverMetrics } from "./server-metrics.ts";
import { storageMetrics } from "./storage-metrics.ts";
import { v2Metrics } from "./v2-metrics.ts";

/** All metrics of a member except grpc_server_* and process_*, by name. */
const etcdMetrics = {
  ...serverMetrics,
  ...networkMetrics,
  ...memoryMetrics,
  ...dataMetrics,
  ...storageMetrics,
  ...v2Metrics,
  ...proxyMetrics,
} as const satisfies MetricTable;

/** The page counts its own scrapes, as Go's handler does. */
const pageMetrics = {
  promhttp_metric_handler_requests_in_flight: { type: "gauge", help: "Scrapes being served." },
  promhttp_metric_handler_requests_total: {
    type: "counter",
    help: "Scrapes served, by HTTP status.",
    labels: ["code"],
  },
} as const satisfies MetricTable;

export type EtcdMetrics = InstrumentsOf<typeof etcdMetrics>;

/** Fills the etcd_debugging_* metrics that etcd 3.4 exports as duplicates of other metrics. */
function shareDuplicates(metrics: EtcdMetrics): void {
  const pairs = [
    [metrics.etcd_debugging_mvcc_range_total, metrics.etcd_mvcc_range_total],
    [metrics.etcd_debugging_mvcc_put_total, metrics.etcd_mvcc_put_total],
    [metrics.etcd_debugging_mvcc_delete_total, metrics.etcd_mvcc_delete_total],
    [metrics.etcd_debugging_mvcc_txn_total, metrics.etcd_mvcc_txn_total],
    [metrics.etcd_debugging_mvcc_db_total_size_in_bytes, metrics.etcd_mvcc_db_total_size_in_bytes],
  ] as const;
  for (const [duplicate, original] of pairs) duplicate.readFrom(() => original.value);
}

/**
 * With more scrapes in flight than this, the page is rendered after a pause. It would otherwise be rendered nonstop.
 */
const floodScrapes = 8;
const floodPauseMs = 250;

interface Scrape {
  readonly contentType: string;
  readonly text: string;
}

interface MetricsOptions {
  /** --metrics=extensive: RPC times as histograms. Default false. */
  readonly extensive?: boolean;
}

/** All metrics of one member. Created by the entry point; each module gets the instruments it needs. */
export class Metrics {
  readonly etcd: EtcdMetrics = createInstruments(etcdMetrics);
  readonly grpc: GrpcMetrics;
  /** Records when each stage of request processing was slow, so that slow requests can be explained. */
  readonly stages = new StageTimes();
  readonly #process = new ProcessMetrics();
  readonly #own = createInstruments(pageMetrics);
  #page: Promise<MetricsPage> | undefined;
  /** Concurrent scrapes share one rendering, because it takes milliseconds and any client may request it. */
  readonly #renderings = new SharedRuns<"page", Scrape>();

  constructor(options: MetricsOptions = {}) {
    this.grpc = new GrpcMetrics(options.extensive ?? false);
    shareDuplicates(this.etcd);
    // Alerts look at increases: a series that only appears with its first event would hide that event.
    for (const cause of ["disk", "event-loop"]) {
      this.etcd.etcd_server_leader_stepped_aside_total.labels(cause);
    }
    const scrapes = this.#own.promhttp_metric_handler_requests_total;
    for (const code of ["200", "500", "503"] as const) scrapes.labels(code);
  }

  /** Counts a method's messages, and their bytes, as they pass. */
  trafficMeter({ received, sent }: ReturnType<GrpcMetrics["method"]>) {
    const receivedBytes = this.etcd.etcd_network_client_grpc_received_bytes_total;
    const sentBytes = this.etcd.etcd_network_client_grpc_sent_bytes_total;
    return {
      received(bytes: number): void {
        received.inc();
        receivedBytes.inc(bytes);
      },
      sent(bytes: number): void {
        sent.inc();
        sentBytes.inc(bytes);
      },
    };
  }

  /**
   * Loads the code for scrapes ahead of time, because that would fail once an upgrade has replaced the program's files.
   */
  async prepare(): Promise<void> {
    this.#page ??= this.#buildPage();
    await this.#page;
  }

  /** The page in Prometheus' text format 0.0.4, and its content type. */
  async scrape(): Promise<Scrape> {
    const inFlight = this.#own.promhttp_metric_handler_requests_in_flight;
    const scrapes = this.#own.promhttp_metric_handler_requests_total;
    inFlight.inc();
    try {
      const scrape = await this.#renderings.run("page", () => this.#render());
      scrapes.labels("200").inc();
      return scrape;
    } catch (error) {
      scrapes.labels("500").inc();
      throw error;
    } finally {
      inFlight.dec();
    }
  }

  async #render(): Promise<Scrape> {
    if (this.#own.promhttp_metric_handler_requests_in_flight.value > floodScrapes) {
      await new Promise((resolve) => setTimeout(resolve, floodPauseMs));
    }
    this.#page ??= this.#buildPage();
    const [page] = await Promise.all([this.#page, this.#process.refresh()]);
    return { contentType: page.contentType, text: await page.text() };
  }

  async #buildPage(): Promise<MetricsPage> {
    const { MetricsPage } = await import("./page.ts");
    const page = new MetricsPage();
    const add = (table: MetricTable, instruments: Readonly<Record<string, PageEntry>>): void => {
      for (const [name, row] of Object.entries(table)) page.add(name, row, instruments[name]!);
    };
    add(etcdMetrics, this.etcd);
    add(grpcMetrics, this.grpc.instruments);
    if (this.grpc.extensive !== undefined) add(grpcExtensiveMetrics, this.grpc.extensive);
    add(processMetrics, this.#process.instruments);
    add(pageMetrics, this.#own);
    return page;
  }
}
