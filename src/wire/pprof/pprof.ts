// Converts V8 profiles to the pprof format. Both are samples of call stacks: V8 has them as a tree of calls,
// pprof as lists.
import { pprof } from "../protobuf/index.ts";

interface CallFrame {
  readonly functionName: string;
  readonly url: string;
  /** Zero-based. */
  readonly lineNumber: number;
}

/** A call, with what was sampled while it was the innermost one. */
export interface SampledCall {
  readonly callFrame: CallFrame;
  readonly values: readonly number[];
  readonly children: readonly SampledCall[];
}

interface ProfileMetadata {
  /** Name and unit of each value. */
  readonly valueTypes: readonly (readonly [name: string, unit: string])[];
  /** The sampling period: name, unit and amount. */
  readonly period: readonly [name: string, unit: string, count: number];
  readonly program: string;
  readonly startMs: number;
  readonly durationMs: number;
}

const nanosecondsPerMs = 1e6;

export function toPprof(root: SampledCall, metadata: ProfileMetadata): Buffer {
  const tables = new Tables();
  const valueType = (name: string, unit: string) =>
    pprof.ValueType.create({ type: tables.text(name), unit: tables.text(unit) });
  const samples: pprof.Sample[] = [];
  const visit = ({ callFrame, values, children }: SampledCall, outer: readonly number[]): void => {
    // V8's root is not a function.
    const isRoot = callFrame.functionName === "(root)";
    const stack = isRoot ? outer : [tables.location(callFrame), ...outer];
    if (values.some((value) => value > 0)) {
      samples.push(pprof.Sample.create({ locationId: stack, value: values }));
    }
    for (const child of children) visit(child, stack);
  };
  visit(root, []);
  const [periodName, periodUnit, period] = metadata.period;
  return pprof.Profile.encode(
    pprof.Profile.create({
      sampleType: metadata.valueTypes.map(([name, unit]) => valueType(name, unit)),
      sample: samples,
      mapping: [
        pprof.Mapping.create({
          id: mappingId,
          filename: tables.text(metadata.program),
          hasFunctions: true,
          hasFilenames: true,
          hasLineNumbers: true,
        }),
      ],
      location: tables.locations,
      functions: tables.functions,
      periodType: valueType(periodName, periodUnit),
      period,
      timeNanos: BigInt(Math.round(metadata.startMs)) * BigInt(nanosecondsPerMs),
      durationNanos: Math.round(metadata.durationMs * nanosecondsPerMs),
      stringTable: tables.texts,
    }),
  );
}

const mappingId = 1;

/** Functions, their locations and all strings, each listed once. */
class Tables {
  readonly #texts = new Map([["", 0]]);
  readonly #locationIds = new Map<string, number>();
  readonly locations: pprof.Location[] = [];
  readonly functions: pprof.FunctionInfo[] = [];

  get texts(): readonly string[] {
    return [...this.#texts.keys()];
  }

  text(text: string): number {
    const known = this.#texts.get(text);
    if (known !== undefined) return known;
    this.#texts.set(text, this.#texts.size);
    return this.#texts.size - 1;
  }

  /** A function and its location have the same ID. */
  location({ functionName, url, lineNumber }: CallFrame): number {
    const key = `${functionName} ${url} ${lineNumber}`;
    const known = this.#locationIds.get(key);
    if (known !== undefined) return known;
    const id = this.#locationIds.size + 1;
    this.#locationIds.set(key, id);
    const name = this.text(functionName || "(anonymous)");
    const line = Math.max(0, lineNumber + 1);
    this.functions.push(
      pprof.FunctionInfo.create({
        id,
        name,
        systemName: name,
        filename: this.text(url.replace(/^file:\/\//, "")),
        startLine: line,
      }),
    );
    const lines = [pprof.Line.create({ functionId: id, line })];
    this.locations.push(pprof.Location.create({ id, mappingId, line: lines }));
    return id;
  }
}
