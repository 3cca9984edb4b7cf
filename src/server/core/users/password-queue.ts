import { type Cancellable, Semaphore } from "../../../platform/base/index.ts";
import type { Passwords } from "../options/credentials.ts";

/** As many as there may be threads for them. A password that a thread has been given cannot be taken back. */
const passwordsAtOnce = 4;
/** Each takes some 60 ms. Further requests are refused. */
const passwordsWaitingMax = 1_000;

/** The passwords that clients of both APIs have sent, in their turn. Rejections are those of `Semaphore`. */
export class PasswordQueue {
  readonly #credentials: { readonly passwords: Passwords };
  readonly #turns = new Semaphore(passwordsAtOnce, passwordsWaitingMax);

  constructor(credentials: { readonly passwords: Passwords }) {
    this.#credentials = credentials;
  }

  hash(password: string): Promise<string> {
    return this.#turns.run(() => this.#credentials.passwords.hash(password));
  }

  /** See `Passwords.matches`. */
  matches(password: string, hash: string | undefined, caller?: Cancellable): Promise<boolean> {
    return this.#turns.run(() => this.#credentials.passwords.matches(password, hash), caller);
  }
}
