// Counters, gauges and histograms as plain numbers, cheap enough for every request. They are turned into text only when
// /metrics is requested.

/**
 * The maximum number of label sets per family. Further ones get an instrument that is not exported. The limit is needed
 * because clients choose the values of labels such as client_api_version.
 */
export const seriesMax = 2_000;

/** A total that only grows. */
export class Counter {
  #value = 0;
  #read: (() => number) | undefined;

  inc(by = 1): void {
    this.#value += by;
  }

  /** Reads the value with each scrape from now on: for totals that are counted elsewhere. */
  readFrom(read: () => number): void {
    this.#read = read;
  }

  get value(): number {
    return this.#read === undefined ? this.#value : this.#read();
  }
}

/** A value that rises and falls. */
export class Gauge {
  #value = 0;
  #read: (() => number) | undefined;

  set(value: number): void {
    this.#value = value;
  }

  inc(by = 1): void {
    this.#value += by;
  }

  dec(by = 1): void {
    this.#value -= by;
  }

  /** Reads the value with each scrape from now on. */
  readFrom(read: () => number): void {
    this.#read = read;
  }

  get value(): number {
    return this.#read === undefined ? this.#value : this.#read();
  }
}

/** Counts observed values in buckets with inclusive upper bounds. */
export class Histogram {
  /** Upper bounds, ascending; values above the last only count in `count`. */
  readonly bounds: readonly number[];
  /** Observations per bound, not cumulative. */
  readonly counts: Float64Array;
  sum = 0;
  count = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length);
  }

  observe(value: number): void {
    this.sum += value;
    this.count += 1;
    const bounds = this.bounds;
    for (let i = 0; i < bounds.length; i++) {
      if (value <= bounds[i]!) {
        this.counts[i]! += 1;
        return;
      }
    }
  }
}

export type Instrument = Counter | Gauge | Histogram;

/** One instrument for each set of label values. Hot code looks its child up once and keeps it. */
export class Family<Labels extends readonly string[], I extends Instrument> {
  readonly labelNames: Labels;
  readonly #make: () => I;
  readonly #series = new Map<string, { readonly values: readonly string[]; readonly child: I }>();
  #update: (() => void) | undefined;

  constructor(labelNames: Labels, make: () => I) {
    this.labelNames = labelNames;
    this.#make = make;
  }

  /**
   * Returns the instrument for these label values, given in the order of the label names. The series is created on
   * first use, and is then exported even while it is 0.
   */
  labels(...values: { readonly [Index in keyof Labels]: string }): I {
    const key = values.join("\0");
    const known = this.#series.get(key);
    if (known !== undefined) return known.child;
    const child = this.#make();
    if (this.#series.size < seriesMax) this.#series.set(key, { values, child });
    return child;
  }

  /** Removes a series: a removed member, or an old cluster version. */
  remove(...values: { readonly [Index in keyof Labels]: string }): void {
    this.#series.delete(values.join("\0"));
  }

  /** Removes every series in which some label has this value. */
  removeWith(value: string): void {
    for (const [key, { values }] of this.#series) if (values.includes(value)) this.#series.delete(key);
  }

  /** Calls `update` before each scrape from now on: for series whose values are computed together. */
  updateWith(update: () => void): void {
    this.#update = update;
  }

  series(): Iterable<{ readonly values: readonly string[]; readonly child: I }> {
    this.#update?.();
    return this.#series.values();
  }
}
