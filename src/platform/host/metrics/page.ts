// Renders /metrics. Prometheus's client does the formatting, but the values come from the appliance's own instruments,
// which cost less per request. Loading this file takes 30 ms, so it is imported lazily.
import {
  type Metric,
  Counter as PrintedCounter,
  Gauge as PrintedGauge,
  Histogram as PrintedHistogram,
  Registry,
} from "@prometheus-io/client";
import { type Counter, Family, type Gauge, Histogram } from "./instruments.ts";
import type { MetricRow } from "./rows.ts";

type SomeFamily = Family<readonly string[], Counter | Gauge | Histogram>;
export type PageEntry = Counter | Gauge | Histogram | SomeFamily;

interface Sample {
  readonly metricName?: string;
  readonly labels: Record<string, string>;
  readonly value: number;
}

/**
 * Formats a number in a label as Go's client does (1e+06), so that appliance and upstream members have the same series.
 */
export function goNumber(value: number): string {
  const exponent = value === 0 ? 0 : Math.floor(Math.log10(Math.abs(value)));
  if (exponent >= -4 && exponent < 6) return String(value);
  const [digits, power] = value.toExponential().split("e") as [string, string];
  return `${digits}e${power[0]}${power.slice(1).padStart(2, "0")}`;
}

function histogramSamples(name: string, labels: Record<string, string>, histogram: Histogram): Sample[] {
  const samples: Sample[] = [];
  let below = 0;
  for (const [i, bound] of histogram.bounds.entries()) {
    below += histogram.counts[i]!;
    const withBound = { ...labels, le: goNumber(bound) };
    samples.push({ metricName: `${name}_bucket`, labels: withBound, value: below });
  }
  const withInfinity = { ...labels, le: "+Inf" };
  samples.push({ metricName: `${name}_bucket`, labels: withInfinity, value: histogram.count });
  samples.push({ metricName: `${name}_sum`, labels, value: histogram.sum });
  samples.push({ metricName: `${name}_count`, labels, value: histogram.count });
  return samples;
}

function listSamples(name: string, entry: PageEntry): Sample[] {
  const children =
    entry instanceof Family
      ? [...entry.series()].map(({ values, child }) => {
          const pairs = entry.labelNames.map((label, i) => [label, values[i]!]);
          return { labels: Object.fromEntries(pairs) as Record<string, string>, child };
        })
      : [{ labels: {}, child: entry }];
  return children.flatMap(({ labels, child }) =>
    child instanceof Histogram ? histogramSamples(name, labels, child) : [{ labels, value: child.value }],
  );
}

/** Creates a metric of the library that reads its values from one of the appliance's instruments. */
function printed(name: string, row: MetricRow, entry: PageEntry): Metric<string> {
  const configuration = { name, help: row.help, registers: [] };
  switch (row.type) {
    case "counter":
      return new (class extends PrintedCounter<string> {
        override async get() {
          return { ...(await super.get()), values: listSamples(name, entry) };
        }
      })(configuration);
    case "gauge":
      return new (class extends PrintedGauge<string> {
        override async get() {
          return { ...(await super.get()), values: listSamples(name, entry) };
        }
      })(configuration);
    case "histogram":
      return new (class extends PrintedHistogram<string> {
        /** The registry calls this instead of `get` for histograms. */
        async getForPromString() {
          return { name, help: row.help, type: row.type, values: listSamples(name, entry) };
        }
      })(configuration);
  }
}

export class MetricsPage {
  readonly #registry = new Registry();

  /** @throws {Error} If a name is taken already. */
  add(name: string, row: MetricRow, entry: PageEntry): void {
    this.#registry.registerMetric(printed(name, row, entry));
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  text(): Promise<string> {
    return this.#registry.metrics();
  }
}
