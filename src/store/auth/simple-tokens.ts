// Tokens of `--auth-token simple`: 16 random letters, a dot, and the index of the log entry that created them. Every
// member learns them from the log and keeps them in memory.
import type { Clock, MonotonicMs } from "../../platform/base/index.ts";

/** Maximum number of valid tokens; the least recently used are evicted. Clients have one for each connection. */
export const simpleTokensMax = 100_000;

/** Each login removes up to this many expired tokens. It adds only one, so expired tokens do not accumulate. */
const removedAtOnce = 100;

interface Token {
  readonly user: string;
  endMs: number;
}

interface TokenOptions {
  readonly clock: Pick<Clock, "monotonicMs">;
  /** A token expires this long after its last use. */
  readonly ttlMs: number;
}

export class SimpleTokens {
  readonly #options: TokenOptions;
  /** Maps each token's random prefix to the token. The map's insertion order is the order of expiry. */
  readonly #byPrefix = new Map<string, Token>();

  constructor(options: TokenOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#byPrefix.size;
  }

  /** Records a login. An empty prefix means that the user has another token type. */
  admit(user: string, letters: string): void {
    if (letters === "") return;
    const nowMs = this.#options.clock.monotonicMs();
    let left = removedAtOnce;
    for (const [others, { endMs }] of this.#byPrefix) {
      if (endMs > nowMs && this.#byPrefix.size < simpleTokensMax) break;
      if (left-- === 0) break;
      this.#byPrefix.delete(others);
    }
    this.#byPrefix.set(letters, { user, endMs: nowMs + this.#options.ttlMs });
  }

  /** The user of a token; undefined if it is not valid. Refreshes its TTL. */
  userOf(letters: string): string | undefined {
    const token = this.#byPrefix.get(letters);
    if (token === undefined) return undefined;
    const nowMs: MonotonicMs = this.#options.clock.monotonicMs();
    if (token.endMs <= nowMs) {
      this.#byPrefix.delete(letters);
      return undefined;
    }
    const { ttlMs } = this.#options;
    // Reinserting the token is the costly part of a lookup, so it is refreshed only after a tenth of its TTL.
    if (token.endMs < nowMs + 0.9 * ttlMs) {
      this.#byPrefix.delete(letters);
      this.#byPrefix.set(letters, token);
      token.endMs = nowMs + ttlMs;
    }
    return token.user;
  }

  /** Invalidates the tokens of a user who was deleted or has a new password. */
  forget(user: string): void {
    for (const [letters, token] of this.#byPrefix) {
      if (token.user === user) this.#byPrefix.delete(letters);
    }
  }

  /** Like `forget`, for many users. It asks once for each user. */
  forgetWhere(isAffected: (user: string) => boolean): void {
    const verdicts = new Map<string, boolean>();
    for (const [letters, { user }] of this.#byPrefix) {
      if (verdicts.getOrInsertComputed(user, isAffected)) this.#byPrefix.delete(letters);
    }
  }

  clear(): void {
    this.#byPrefix.clear();
  }
}

/** @returns undefined if the text is not such a token */
export function parseSimpleToken(token: string): { readonly letters: string; readonly index: number } | undefined {
  const dot = token.indexOf(".");
  const digits = token.slice(dot + 1);
  if (dot < 1 || !/^\d{1,16}$/.test(digits)) return undefined;
  return { letters: token.slice(0, dot), index: Number(digits) };
}
