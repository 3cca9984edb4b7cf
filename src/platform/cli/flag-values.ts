import { assert, expandSize, sizeSyntax } from "../base/index.ts";
import { badArguments } from "./cli-error.ts";
import { type Flag, type FlagValue, initialValue, parseFlagValue } from "./flag.ts";

/** The flags of one invocation: from the command line, the environment, or the defaults. */
export class FlagValues {
  readonly #flags: ReadonlyMap<string, Flag>;
  readonly #given = new Map<string, FlagValue>();

  constructor(flags: readonly Flag[]) {
    this.#flags = new Map(flags.map((flag) => [flag.name, flag]));
  }

  get flags(): readonly Flag[] {
    return [...this.#flags.values()];
  }

  find(name: string): Flag | undefined {
    return this.#flags.get(name);
  }

  /**
   * For lists, the first value replaces the default and further ones are added.
   * @throws {Error} for a bad value
   */
  set(name: string, text: string): void {
    const flag = this.#flag(name);
    const plain = flag.isSize ? expandSize(text) : text;
    if (flag.isSize && /^[\d.]+ ?[kmgt]/i.test(plain)) throw new Error(`expected ${sizeSyntax}`);
    const value = parseFlagValue(flag.kind, plain);
    const earlier = this.#given.get(name);
    const isMore = flag.kind === "strings" && earlier !== undefined;
    this.#given.set(name, isMore ? [...(earlier as readonly string[]), ...(value as readonly string[])] : value);
  }

  isGiven(name: string): boolean {
    return this.#given.has(name);
  }

  bool(name: string): boolean {
    return this.#value(name, "bool") as boolean;
  }

  text(name: string): string {
    return this.#value(name, "string") as string;
  }

  /** Value of a flag of kind int or uint. */
  integer(name: string): bigint {
    const { kind } = this.#flag(name);
    assert(kind === "int" || kind === "uint", "the flag is a number");
    return this.#value(name, kind) as bigint;
  }

  /**
   * Like `integer`, for numbers used in calculations: they must be exact.
   * @throws {CliError} beyond 53 bits
   */
  number(name: string): number {
    const exact = this.integer(name);
    const value = Number(exact);
    if (Number.isSafeInteger(value)) return value;
    const text = `--${name} must not exceed ${Number.MAX_SAFE_INTEGER} in absolute value: current value is ${exact}`;
    throw badArguments(text);
  }

  list(name: string): readonly string[] {
    return this.#value(name, "strings") as readonly string[];
  }

  durationMs(name: string): number {
    return this.#value(name, "duration") as number;
  }

  /** Returns the value of a flag of any kind, for example for the debug output. */
  shown(name: string): FlagValue {
    return this.#value(name, this.#flag(name).kind);
  }

  #value(name: string, kind: Flag["kind"]): FlagValue {
    const flag = this.#flag(name);
    assert(flag.kind === kind, "a flag is read as its declared kind");
    return this.#given.get(name) ?? initialValue(flag);
  }

  #flag(name: string): Flag {
    const flag = this.#flags.get(name);
    assert(flag !== undefined, "the command has the flag that it reads");
    return flag;
  }
}
