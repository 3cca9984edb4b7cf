import { readFile } from "node:fs/promises";
import { type Clock, EtcdError, errorMessage, type Logger, parseGoDuration } from "../../platform/base/index.ts";
import { FileWatcher } from "../../platform/reload/index.ts";
import { JwtKeys } from "./jwt.ts";

/** The size of the cache of verified tokens. Every request carries a token, and verifying one takes up to 0.1 ms. */
const verifiedMax = 10_000;
/** Interval at which the key files are polled for changes. */
const pollIntervalMs = 1_000;
const ttlMsDefault = 5 * 60_000;

interface Holder {
  readonly user: string;
  /** The auth store's revision when the token was created. */
  readonly revision: number;
}

interface Verified {
  readonly holder: Holder;
  readonly endMs: number;
}

interface JwtDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The part of `--auth-token` after `jwt,`. */
interface JwtOptions {
  readonly signMethod: string;
  readonly publicKey: string | undefined;
  readonly privateKey: string | undefined;
  readonly ttlMs: number;
}

function splitOptions(text: string): Map<string, string> {
  const options = new Map<string, string>();
  for (const pair of text.split(",").slice(1)) {
    const [name, value = ""] = pair.split("=");
    options.set(name!, value);
  }
  return options;
}

/** The files that `--auth-token` names. */
export function listJwtKeyFiles(authToken: string): string[] {
  const options = splitOptions(authToken);
  return ["pub-key", "priv-key"].flatMap((name) => options.get(name) || []);
}

/** @throws {Error} */
function parseJwtOptions(text: string): JwtOptions {
  const options = splitOptions(text);
  const ttl = options.get("ttl");
  const parsed = ttl ? parseGoDuration(ttl) : { ms: ttlMsDefault };
  if ("reason" in parsed) throw new Error(`ttl: ${parsed.reason}`);
  return {
    signMethod: options.get("sign-method") ?? "",
    publicKey: options.get("pub-key") || undefined,
    privateKey: options.get("priv-key") || undefined,
    ttlMs: parsed.ms,
  };
}

/** Creates and verifies tokens, with keys that are read again when their files change. */
export class JwtTokens {
  readonly #options: JwtOptions;
  readonly #deps: JwtDeps;
  readonly #verified = new Map<string, Verified>();
  #keys: JwtKeys;
  readonly #watcher: FileWatcher;

  /** @throws {Error} if the options or the keys cannot be used */
  static async open(authToken: string, deps: JwtDeps): Promise<JwtTokens> {
    try {
      const options = parseJwtOptions(authToken);
      const watcher = await FileWatcher.open(keyFiles(options), { clock: deps.clock, pollIntervalMs });
      return new JwtTokens(options, deps, { keys: await readKeys(options), watcher });
    } catch (error) {
      throw new Error(`Cannot use --auth-token ${authToken}`, { cause: error });
    }
  }

  private constructor(
    options: JwtOptions,
    deps: JwtDeps,
    { keys, watcher }: { readonly keys: JwtKeys; readonly watcher: FileWatcher },
  ) {
    this.#options = options;
    this.#deps = deps;
    this.#keys = keys;
    this.#watcher = watcher;
    watcher.start({ onChange: () => this.#reload() });
  }

  /** @throws {EtcdError} AuthVerifyOnly */
  sign({ user, revision }: Holder): string {
    if (!this.#keys.canSign) throw new EtcdError("AuthVerifyOnly");
    const exp = Math.floor((this.#deps.clock.wallMs() + this.#options.ttlMs) / 1_000);
    return this.#keys.sign({ exp, revision, username: user });
  }

  verify(token: string): Holder | undefined {
    const nowMs = this.#deps.clock.wallMs();
    const known = this.#verified.get(token) ?? this.#verifyNew(token, nowMs);
    return known === undefined || known.endMs <= nowMs ? undefined : known.holder;
  }

  #verifyNew(token: string, nowMs: number): Verified | undefined {
    const { username: user, revision, exp = Number.POSITIVE_INFINITY, nbf = 0 } = this.#keys.verify(token) ?? {};
    if (typeof user !== "string" || typeof revision !== "number") return undefined;
    if (typeof exp !== "number" || typeof nbf !== "number") return undefined;
    if (nbf * 1_000 > nowMs) return undefined;
    const verified = { holder: { user, revision: Math.trunc(revision) }, endMs: exp * 1_000 };
    if (this.#verified.size === verifiedMax) {
      this.#verified.delete(this.#verified.keys().next().value!);
    }
    this.#verified.set(token, verified);
    return verified;
  }

  stop(): void {
    this.#watcher.stop();
  }

  async #reload(): Promise<undefined> {
    const { logger } = this.#deps;
    const files = keyFiles(this.#options);
    try {
      this.#keys = await readKeys(this.#options);
      this.#verified.clear();
      logger.info("reloaded the auth token keys", { files });
    } catch (error) {
      logger.error("cannot use the new keys for auth tokens; the old ones stay in use", {
        files,
        error: errorMessage(error),
      });
    }
  }
}

async function readKeys({ signMethod, publicKey, privateKey }: JwtOptions): Promise<JwtKeys> {
  const read = async (path: string | undefined) => (path === undefined ? undefined : readFile(path));
  return new JwtKeys(signMethod, { publicKey: await read(publicKey), privateKey: await read(privateKey) });
}

function keyFiles({ publicKey, privateKey }: JwtOptions): string[] {
  return [publicKey, privateKey].filter((path) => path !== undefined);
}

/** @throws {Error} if the options or the keys cannot be used */
export async function checkJwtKeys(authToken: string): Promise<void> {
  await readKeys(parseJwtOptions(authToken));
}
