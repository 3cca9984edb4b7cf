// Whether two lists of URLs name the same sockets. Members write URLs as their operators did: a host may be a name in
// one list and its address in the other.
import { isIP } from "node:net";
import type { Clock, Logger } from "../../platform/base/index.ts";
import { type EtcdUrl, type LookupHost, parseEtcdUrl } from "../../platform/config/index.ts";
import { describeError } from "./bootstrap-error.ts";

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
  async areSame(some: readonly string[], others: readonly string[]): Promise<boolean> {
    if (some.length !== others.length) return false;
    if (areEqual(some, others)) return true;
    const left = await Promise.all(some.map((url) => this.#places(url)));
    const right = await Promise.all(others.map((url) => this.#places(url)));
    const meets = (a: readonly string[], b: readonly string[]) => a.some((place) => b.includes(place));
    return (
      left.every((places) => right.some((candidates) => meets(places, candidates))) &&
      right.every((places) => left.some((candidates) => meets(places, candidates)))
    );
  }

  /** Scheme, address and port of every socket that the URL may lead to. */
  async #places(text: string): Promise<readonly string[]> {
    const url = parsed(text);
    if (url?.kind !== "tcp") return [text];
    const addresses = await this.addressesOf(url.host);
    return addresses.map((address) => `${url.scheme}://${address}:${url.port}`);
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
        logger.warn("failed to resolve a host name", { host, error: describeError(error) });
        if (clock.monotonicMs() + retryMs > this.#deadlineMs) throw error;
      }
      await new Promise<void>((resolve) => clock.after(retryMs, resolve));
    }
  }
}

/** Whether the lists are equal as written, in any order. */
export function areEqual(some: readonly string[], others: readonly string[]): boolean {
  return [...some].sort().join() === [...others].sort().join();
}

/** undefined for another member's URL that this version does not understand. */
function parsed(text: string): EtcdUrl | undefined {
  try {
    return parseEtcdUrl(text);
  } catch {
    return undefined;
  }
}
