import { type OperationResult, partBytes, partRecordsMax } from "../core/index.ts";

type RangeResult = Extract<OperationResult, { kind: "range" }>;

/** A result that has been read as a whole, in parts like those of `RangeParts`. */
export class SplitRange {
  readonly #whole: RangeResult;
  #sent = 0;

  constructor(whole: RangeResult) {
    this.#whole = whole;
  }

  /** The next part; the last one has the totals. */
  async next(): Promise<{ readonly part: RangeResult; readonly isLast: boolean }> {
    const whole = this.#whole;
    const first = this.#sent;
    const limit = Math.min(whole.payloads.length, first + partRecordsMax);
    for (let bytes = 0; this.#sent < limit && bytes <= partBytes; this.#sent++) {
      const { start, end } = whole.payloads[this.#sent]!;
      bytes += end - start;
    }
    const isLast = this.#sent === whole.payloads.length;
    const totals = isLast ? whole : { ...whole, more: false, count: 0 };
    return { part: { ...totals, payloads: whole.payloads.slice(first, this.#sent) }, isLast };
  }

  /** It does not hold back compactions. */
  release(): void {}
}
