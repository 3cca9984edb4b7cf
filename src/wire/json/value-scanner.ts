// Finds the end of JSON values in a stream of bytes, and reports syntax errors with the messages of Go's encoding/json.
// Like Go's decoder, it does not look beyond the end of a value.
import { goQuoteText } from "../../platform/base/index.ts";
import { JsonError } from "./json-error.ts";

/** Maximum nesting of objects and arrays (Go: maxNestingDepth). */
const nestingDepthMax = 10_000;

/** What the scanner expects next. */
const State = {
  value: 0,
  valueOrEnd: 1,
  key: 2,
  keyOrEnd: 3,
  afterValue: 4,
  string: 5,
  escape: 6,
  hexDigit: 7,
  negative: 8,
  integer: 9,
  zero: 10,
  point: 11,
  fraction: 12,
  exponent: 13,
  exponentSign: 14,
  exponentDigits: 15,
  literal: 16,
} as const;
type State = (typeof State)[keyof typeof State];

/** The position within an open object or array: before a key's colon, after that colon, or in an array. */
const Inside = { key: 0, member: 1, array: 2 } as const;

const quote = 0x22;
const backslash = 0x5c;
const literals: Readonly<Record<number, string>> = { 116: "true", 102: "false", 110: "null" };

function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;
}

function isDigit(byte: number): boolean {
  return byte >= 0x30 && byte <= 0x39;
}

function isHexDigit(byte: number): boolean {
  return isDigit(byte) || (byte >= 0x41 && byte <= 0x46) || (byte >= 0x61 && byte <= 0x66);
}

function unexpected(byte: number, context: string): JsonError {
  const character = String.fromCharCode(byte);
  const shown = character === "'" ? "\\'" : character === '"' ? '"' : goQuoteText(character).slice(1, -1);
  return new JsonError(`invalid character '${shown}' ${context}`);
}

export class ValueScanner {
  #state: State = State.value;
  readonly #open: number[] = [];
  #literal = "";
  /** Number of characters of the literal, or digits of the escape, seen so far. */
  #count = 0;

  /** No value has begun. */
  get isBlank(): boolean {
    return this.#state === State.value && this.#open.length === 0;
  }

  /**
   * Continues with `bytes`, starting at `at`.
   * @returns the end of the value, after which the scanner is ready for the next one; -1 if the value does not end in
   * `bytes`
   * @throws {JsonError}
   */
  scan(bytes: Buffer, at: number): number {
    for (; at < bytes.length; at++) {
      if (this.#state === State.string) {
        at = skipPlain(bytes, at);
        if (at === bytes.length) return -1;
      }
      const byte = bytes[at]!;
      if (this.#open.length === 0 && this.#isWhole && !this.#continues(byte)) return this.#end(at);
      this.#step(byte);
      if (this.#open.length === 0 && (byte === 0x7d || byte === 0x5d) && this.#isWhole) {
        return this.#end(at + 1);
      }
    }
    return -1;
  }

  /**
   * Ends the input.
   * @returns whether this completes a value
   * @throws {JsonError} if a value is incomplete
   */
  finish(): boolean {
    if (this.isBlank) return false;
    if (this.#open.length > 0 || !this.#isWhole) throw new JsonError("unexpected EOF");
    this.#end(0);
    return true;
  }

  #end(at: number): number {
    this.#state = State.value;
    return at;
  }

  /** The value may be complete. Whether a number continues depends on the next byte. */
  get #isWhole(): boolean {
    switch (this.#state) {
      case State.afterValue:
      case State.integer:
      case State.zero:
      case State.fraction:
      case State.exponentDigits:
        return true;
      default:
        return false;
    }
  }

  /** Whether the byte continues a number. */
  #continues(byte: number): boolean {
    if (this.#state === State.afterValue) return false;
    if (isDigit(byte)) return this.#state !== State.zero;
    if (this.#state === State.exponentDigits) return false;
    const isExponent = byte === 0x65 || byte === 0x45;
    return isExponent || (byte === 0x2e && this.#state !== State.fraction);
  }

  #step(byte: number): void {
    switch (this.#state) {
      case State.value:
      case State.valueOrEnd:
        this.#beginValue(byte);
        return;
      case State.key:
      case State.keyOrEnd:
        this.#beginKey(byte);
        return;
      case State.afterValue:
        this.#afterValue(byte);
        return;
      case State.string:
        if (byte === quote) this.#state = State.afterValue;
        else if (byte === backslash) this.#state = State.escape;
        else throw unexpected(byte, "in string literal");
        return;
      case State.escape:
        this.#escape(byte);
        return;
      case State.hexDigit:
        if (!isHexDigit(byte)) throw unexpected(byte, "in \\u hexadecimal character escape");
        if (++this.#count === 4) this.#state = State.string;
        return;
      case State.literal:
        this.#inLiteral(byte);
        return;
      default:
        this.#inNumber(byte);
    }
  }

  #beginValue(byte: number): void {
    if (isSpace(byte)) return;
    if (byte === 0x5d && this.#state === State.valueOrEnd) {
      this.#close();
      return;
    }
    this.#literal = literals[byte] ?? "";
    if (byte === 0x7b) this.#nest(Inside.key, State.keyOrEnd);
    else if (byte === 0x5b) this.#nest(Inside.array, State.valueOrEnd);
    else if (byte === quote) this.#state = State.string;
    else if (byte === 0x2d) this.#state = State.negative;
    else if (byte === 0x30) this.#state = State.zero;
    else if (isDigit(byte)) this.#state = State.integer;
    else if (this.#literal !== "") {
      this.#state = State.literal;
      this.#count = 1;
    } else throw unexpected(byte, "looking for beginning of value");
  }

  #beginKey(byte: number): void {
    if (isSpace(byte)) return;
    if (byte === 0x7d && this.#state === State.keyOrEnd) this.#close();
    else if (byte === quote) this.#state = State.string;
    else throw unexpected(byte, "looking for beginning of object key string");
  }

  #nest(inside: number, next: State): void {
    this.#open.push(inside);
    if (this.#open.length > nestingDepthMax) {
      throw unexpected(inside === Inside.array ? 0x5b : 0x7b, "exceeded max depth");
    }
    this.#state = next;
  }

  #close(): void {
    this.#open.pop();
    this.#state = State.afterValue;
  }

  #afterValue(byte: number): void {
    if (isSpace(byte)) {
      this.#state = State.afterValue;
      return;
    }
    const last = this.#open.length - 1;
    switch (this.#open[last]) {
      case Inside.key:
        if (byte !== 0x3a) throw unexpected(byte, "after object key");
        this.#open[last] = Inside.member;
        this.#state = State.value;
        return;
      case Inside.member:
        if (byte === 0x7d) {
          this.#close();
          return;
        }
        if (byte !== 0x2c) throw unexpected(byte, "after object key:value pair");
        this.#open[last] = Inside.key;
        this.#state = State.key;
        return;
      default:
        if (byte === 0x5d) {
          this.#close();
          return;
        }
        if (byte !== 0x2c) throw unexpected(byte, "after array element");
        this.#state = State.value;
    }
  }

  #escape(byte: number): void {
    if (byte === 0x75) {
      this.#state = State.hexDigit;
      this.#count = 0;
    } else if ('bfnrt\\/"'.includes(String.fromCharCode(byte))) this.#state = State.string;
    else throw unexpected(byte, "in string escape code");
  }

  #inLiteral(byte: number): void {
    const wanted = this.#literal[this.#count]!;
    if (byte !== wanted.charCodeAt(0)) {
      throw unexpected(byte, `in literal ${this.#literal} (expecting '${wanted}')`);
    }
    if (++this.#count === this.#literal.length) this.#state = State.afterValue;
  }

  #inNumber(byte: number): void {
    switch (this.#state) {
      case State.negative:
        if (!isDigit(byte)) throw unexpected(byte, "in numeric literal");
        this.#state = byte === 0x30 ? State.zero : State.integer;
        return;
      case State.point:
        if (!isDigit(byte)) throw unexpected(byte, "after decimal point in numeric literal");
        this.#state = State.fraction;
        return;
      case State.exponent:
        if (byte === 0x2b || byte === 0x2d) {
          this.#state = State.exponentSign;
          return;
        }
        this.#exponentDigit(byte);
        return;
      case State.exponentSign:
        this.#exponentDigit(byte);
        return;
      default:
        if (!this.#continues(byte)) this.#afterValue(byte);
        else if (byte === 0x2e) this.#state = State.point;
        else if (!isDigit(byte)) this.#state = State.exponent;
    }
  }

  #exponentDigit(byte: number): void {
    if (!isDigit(byte)) throw unexpected(byte, "in exponent of numeric literal");
    this.#state = State.exponentDigits;
  }
}

/** The position of the next quote, backslash or control character in a string. */
function skipPlain(bytes: Buffer, at: number): number {
  while (at < bytes.length) {
    const byte = bytes[at]!;
    if (byte === quote || byte === backslash || byte < 0x20) break;
    at++;
  }
  return at;
}
