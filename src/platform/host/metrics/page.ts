// Renders /metrics. Prometheus's client does the formatting, but the values come from the appliance's own instruments,
// which cost less per request. Loading this file takes 30 ms, so it is imported lazily.
import {
  type Metric,
  Counter as PrintedCounter,
  Gauge as PrintedGauge,
  Histogram as PrintedHistogram,
  Registry,
} from "@prometheus-io/client";
import { Family, Histogram, type Instrument } from "./instruments.ts";
import type { MetricRow } from "./rows.ts";

export type PageEntry = Instrument | Family<readonly string[], Instrument>;

interface Sample {
  readonly metricName: string;
  readonly labels: Record<string, string>;
  /** The library formats each such object only once. It formats `labels` in every scrape, so they stay empty. */
  readonly sharedLabels: Record<string, string>;
  value: number;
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

/** As in Go's client, labels are sorted by name, and `le` comes last. Scripts match whole lines. */
function createSamples(name: string, pairs: readonly (readonly [string, string])[], instrument: Instrument): Sample[] {
  const labels = Object.fromEntries(pairs.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  const create = (suffix: string, sharedLabels = labels): Sample => ({
    metricName: name + suffix,
    labels: {},
    sharedLabels,
    value: 0,
  });
  if (!(instrument instanceof Histogram)) return [create("")];
  const buckets = [...instrument.bounds.map(goNumber), "+Inf"].map((le) => create("_bucket", { ...labels, le }));
  return [...buckets, create("_sum"), create("_count")];
}

/** The values in the order of `createSamples`. */
function readValues(instrument: Instrument): number[] {
  if (!(instrument instanceof Histogram)) return [instrument.value];
  const { counts, count, sum } = instrument;
  const values: number[] = [];
  for (const inBucket of counts) values.push((values.at(-1) ?? 0) + inBucket);
  values.push(count, sum, count);
  return values;
}

const samplesByInstrument = new WeakMap<Instrument, Sample[]>();

function listSamples(name: string, entry: PageEntry): Sample[] {
  const { labelNames, series } =
    entry instanceof Family
      ? { labelNames: entry.labelNames, series: entry.series() }
      : { labelNames: [], series: [{ values: [], child: entry }] };
  const all: Sample[] = [];
  for (const { values, child } of series) {
    const samples = samplesByInstrument.getOrInsertComputed(child, () =>
      createSamples(
        name,
        labelNames.map((label, i) => [label, values[i]!]),
        child,
      ),
    );
    readValues(child).forEach((value, i) => {
      samples[i]!.value = value;
      all.push(samples[i]!);
    });
  }
  return all;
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
