// Whole numbers as Go's flag package reads them: decimal, 0x, 0o, 0b, a leading 0 for octal, and _ between digits.
import { expandSize, sizeSyntax } from "../../base/index.ts";
import { type Kind, ValueError } from "./kind.ts";

const literal = /^([-+]?)(0[xX](?:_?[0-9a-fA-F])+|0[bB](?:_?[01])+|0[oO](?:_?[0-7])+|0(?:_?[0-7])*|[1-9](?:_?[0-9])*)$/;

interface Range {
  readonly min: bigint;
  readonly max: bigint;
}

/** Longer texts are rejected, so that a huge number of digits cannot make parsing slow. */
const literalCharsMax = 100;

function parseInteger(text: string, range: Range): number {
  const match = text.length <= literalCharsMax ? literal.exec(text) : null;
  if (match === null || (range.min === 0n && match[1] !== "")) {
    throw new ValueError(range.min === 0n ? "not a non-negative integer" : "not an integer");
  }
  const digits = match[2]!.replaceAll("_", "");
  const magnitude = BigInt(/^0[0-7]+$/.test(digits) ? `0o${digits.slice(1)}` : digits);
  const value = match[1] === "-" ? -magnitude : magnitude;
  if (value < range.min || value > range.max) throw new ValueError("value out of range");
  return saturated(value);
}

/**
 * Clamps a value to the safe integers. The 64-bit settings are limits and counts, and a limit above 2^53 is never
 * reached, so there is no need to reject such a value.
 */
function saturated(value: bigint): number {
  const max = BigInt(Number.MAX_SAFE_INTEGER);
  if (value > max) return Number.MAX_SAFE_INTEGER;
  return value < -max ? Number.MIN_SAFE_INTEGER : Number(value);
}

function integerKind(name: string, allowed: string, range: Range): Kind<number> {
  return { name, allowed, parse: (text) => parseInteger(text, range), format: String };
}

const uint64Max = 2n ** 64n - 1n;
const int64Max = 2n ** 63n - 1n;

export const uint: Kind<number> = integerKind("unsigned integer", "a non-negative integer", {
  min: 0n,
  max: uint64Max,
});

export const uint32: Kind<number> = integerKind("unsigned integer", "an integer from 0 to 4294967295", {
  min: 0n,
  max: 2n ** 32n - 1n,
});

export const int: Kind<number> = integerKind("integer", "an integer", {
  min: -int64Max - 1n,
  max: int64Max,
});

/** A number of bytes in the range of `plain`, which may have a unit. */
export function size(plain: Kind<number>): Kind<number> {
  return { ...plain, name: "size", allowed: sizeSyntax, parse: (text) => plain.parse(expandSize(text)) };
}

const threadsMax = 64n;

export const threadCount: Kind<number | "auto"> = {
  name: "auto or a number",
  allowed: `auto, or an integer from 0 to ${threadsMax}`,
  parse: (text) => (text === "auto" ? text : parseInteger(text, { min: 0n, max: threadsMax })),
  format: String,
};

/** A number of milliseconds without a unit, as in etcd's oldest settings. */
export const milliseconds: Kind<number> = integerKind("milliseconds", "a positive integer (milliseconds)", {
  min: 0n,
  max: uint64Max,
});

/** Like `milliseconds`, but 0 means off. */
export const millisecondsOrOff: Kind<number> = integerKind(
  "milliseconds",
  "a whole number of milliseconds, 0 for off",
  {
    min: 0n,
    max: uint64Max,
  },
);
