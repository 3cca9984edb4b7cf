// Whether two lists of URLs name the same sockets. Members write URLs as their operators did: a host may be a name in
// one list and its address in the other.
import { isIP } from "node:net";
import { type LookupHost, leadToSameSockets } from "../../platform/address/index.ts";
import { type Clock, errorMessage, type Logger, sleep } from "../../platform/base/index.ts";

/** Names that do not resolve are retried: a cluster's names often appear while its members start. */
const retryMs = 1_000;

export interface AddressBookDeps {
  readonly lookupHost: LookupHost;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface AddressBookOptions extends AddressBookDeps {
  /** How long names that do not resolve are retried, from now. */
  readonly retryForMs: number;
}

/** Caches addresses, so that every name is resolved once. */
export class AddressBook {
  readonly #deps: AddressBookDeps;
  readonly #deadlineMs: number;
  readonly #found = new Map<string, Promise<readonly string[]>>();

  constructor(options: AddressBookOptions) {
    this.#deps = options;
    this.#deadlineMs = options.clock.monotonicMs() + options.retryForMs;
  }

  /** Whether every URL of one list has a match in the other. @throws the last error of a lookup */
  areSame(some: readonly string[], others: readonly string[]): Promise<boolean> {
    return leadToSameSockets([some, others], (host) => this.addressesOf(host));
  }

  /** @throws the last error of a lookup */
  addressesOf(host: string): Promise<readonly string[]> {
    const known = this.#found.get(host);
    if (known !== undefined) return known;
    const found = isIP(host) === 0 ? this.#lookUp(host) : Promise.resolve([host]);
    this.#found.set(host, found);
    return found;
  }

  async #lookUp(host: string): Promise<readonly string[]> {
    const { lookupHost, clock, logger } = this.#deps;
    for (;;) {
      try {
        return await lookupHost(host);
      } catch (error) {
        logger.warn("failed to resolve a host name", { host, error: errorMessage(error) });
        if (clock.monotonicMs() + retryMs > this.#deadlineMs) throw error;
      }
      await sleep(clock, retryMs);
    }
  }
}
