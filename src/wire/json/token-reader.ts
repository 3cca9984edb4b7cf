// Splits a JSON value into tokens. `ValueScanner` has checked its syntax. Only for strings is protojson stricter than
// encoding/json: they must be UTF-8, without unpaired surrogates.
import { isUtf8 } from "node:buffer";
import { goQuote } from "../../platform/base/index.ts";
import { JsonError } from "./json-error.ts";

/** `raw` is the token's source text. */
export interface Token {
  readonly kind: "{" | "}" | "[" | "]" | "string" | "number" | "true" | "false" | "null";
  readonly at: number;
  readonly raw: string;
}

const between = /[ \n\r\t,:]*/y;
const word = /[-+.0-9a-zA-Z]+/y;

export class TokenReader {
  readonly #text: string;
  readonly #isUtf8: boolean;
  #at = 0;

  constructor(value: Buffer) {
    this.#isUtf8 = isUtf8(value);
    this.#text = value.toString("utf8");
  }

  /** @throws {JsonError} if protojson rejects the string */
  next(): Token {
    const at = this.#skip();
    const character = this.#text[at]!;
    switch (character) {
      case "{":
      case "}":
      case "[":
      case "]":
        this.#at = at + 1;
        return { kind: character, at, raw: character };
      case '"':
        return this.#string(at);
      default:
        return this.#word(at);
    }
  }

  /** Whether the next token starts with this character. Does not consume it. */
  isNext(character: string): boolean {
    return this.#text[this.#skip()] === character;
  }

  /** An error with the line and column of `at`. */
  errorAt(at: number, text: string, kind = ""): JsonError {
    const before = this.#text.slice(0, at);
    const line = before.split("\n").length;
    const column = [...before.slice(before.lastIndexOf("\n") + 1)].length + 1;
    return new JsonError(`proto: ${kind}(line ${line}:${column}): ${text}`);
  }

  unexpected({ at, raw }: Token): JsonError {
    return this.errorAt(at, `unexpected token ${raw}`, "syntax error ");
  }

  /** Skips whitespace, commas and colons, whose positions have already been validated. */
  #skip(): number {
    const text = this.#text;
    if (text.charCodeAt(this.#at) > 0x3a) return this.#at;
    between.lastIndex = this.#at;
    between.exec(text);
    this.#at = between.lastIndex;
    return this.#at;
  }

  #word(at: number): Token {
    word.lastIndex = at;
    const raw = word.exec(this.#text)![0];
    this.#at = word.lastIndex;
    const kind = raw === "true" || raw === "false" || raw === "null" ? raw : "number";
    return { kind, at, raw };
  }

  #string(at: number): Token {
    const text = this.#text;
    let end = text.indexOf('"', at + 1);
    while (isEscaped(text, end)) end = text.indexOf('"', end + 1);
    this.#at = end + 1;
    const raw = text.slice(at, end + 1);
    if (!this.#isUtf8 && raw.includes("\ufffd")) {
      throw this.errorAt(at, "invalid UTF-8 in string", "syntax error ");
    }
    if (raw.includes("\\u") && !parseString(raw).isWellFormed()) throw this.#unpairedSurrogateError(at, raw);
    return { kind: "string", at, raw };
  }

  /** Go quotes the text after the first surrogate, where it expects the second one. */
  #unpairedSurrogateError(at: number, raw: string): JsonError {
    const escapes = /\\(?:u([0-9a-fA-F]{4})|.)/g;
    for (let found = escapes.exec(raw); found !== null; found = escapes.exec(raw)) {
      const unit = Number.parseInt(found[1] ?? "0", 16);
      if (unit < 0xd800 || unit > 0xdfff) continue;
      const other = /\\u(d[c-f][0-9a-f]{2})/iy;
      other.lastIndex = escapes.lastIndex;
      if (unit < 0xdc00 && other.test(raw)) {
        escapes.lastIndex = other.lastIndex;
        continue;
      }
      const rest = Buffer.from(this.#text.slice(at + escapes.lastIndex)).subarray(0, 6);
      if (rest.length < 6) break;
      const text = `invalid escape code ${goQuote(rest)} in string`;
      return this.errorAt(at, text, "syntax error ");
    }
    return new JsonError("proto: unexpected EOF");
  }
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0;
  while (text.charCodeAt(at - 1 - backslashes) === 0x5c) backslashes++;
  return backslashes % 2 === 1;
}

/** The value of a string token. */
export function parseString(raw: string): string {
  return raw.includes("\\") ? (JSON.parse(raw) as string) : raw.slice(1, -1);
}
