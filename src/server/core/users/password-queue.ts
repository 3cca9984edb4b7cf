import { type Cancellable, Semaphore } from "../../../platform/base/index.ts";
import type { Passwords } from "../options/credentials.ts";

/** One job runs per hashing thread. The rest wait here, because a job cannot be cancelled once a thread has it. */
const passwordsAtOnce = 4;
/** The maximum number of waiting jobs, each of which takes about 60 ms. Further requests are rejected. */
const passwordsWaitingMax = 1_000;

/** Queues password hashing and checks for clients of both APIs. Rejections are those of `Semaphore`. */
export class PasswordQueue {
  readonly #credentials: { readonly passwords: Passwords };
  readonly #semaphore = new Semaphore(passwordsAtOnce, passwordsWaitingMax);

  constructor(credentials: { readonly passwords: Passwords }) {
    this.#credentials = credentials;
  }

  hash(password: string): Promise<string> {
    return this.#semaphore.run(() => this.#credentials.passwords.hash(password));
  }

  /** See `Passwords.matches`. */
  matches(password: string, hash: string | undefined, caller?: Cancellable): Promise<boolean> {
    return this.#semaphore.run(() => this.#credentials.passwords.matches(password, hash), caller);
  }
}
