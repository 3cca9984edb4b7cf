// The C library's lookups cannot be cancelled, and Node runs only a few at a time. If each dial started its own, the
// redials of one name that gets no response would fill that queue, and delay all other names.
import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

/** How long a dial waits for the resolver if it could use the name's last addresses instead. */
const staleAfterMs = 500;
const rememberedNamesMax = 256;

/** Lets concurrent callers with the same name share one lookup. */
export function shareLookups<Result>(lookUp: (name: string) => Promise<Result>): (name: string) => Promise<Result> {
  const running = new Map<string, Promise<Result>>();
  return (name) => {
    const result = running.get(name) ?? lookUp(name).finally(() => running.delete(name));
    running.set(name, result);
    return result;
  };
}

/**
 * Resolves a name without the AI_ADDRCONFIG of `net.connect`, which omits an address family that only the loopback
 * interface has. With that flag, an IPv6-only machine could not reach a member on `localhost`, which listens on
 * 127.0.0.1.
 */
export const lookupAddresses = shareLookups(
  async (host): Promise<LookupAddress[]> => process.getBuiltinModule("node:dns/promises").lookup(host, { all: true }),
);

function toLookupFunction(resolve: typeof lookupAddresses): LookupFunction {
  return (host, { all }, callback) => {
    resolve(host).then(
      (found) => (all === true ? callback(null, found) : callback(null, found[0]!.address, found[0]!.family)),
      (error: Error) => callback(error, []),
    );
  };
}

/** The option `lookup` of `net.connect`. */
export const sharedLookup: LookupFunction = toLookupFunction(lookupAddresses);

/**
 * Like `sharedLookup`, but falls back to a name's last addresses while the resolver is slow or unreachable, as in RFC
 * 8767. A name that no longer exists is forgotten.
 */
export function createRememberingLookup(): LookupFunction {
  const known = new Map<string, LookupAddress[]>();
  const refresh = async (host: string): Promise<LookupAddress[]> => {
    try {
      const found = await lookupAddresses(host);
      known.delete(host);
      if (known.size >= rememberedNamesMax) known.delete(known.keys().next().value!);
      known.set(host, found);
      return found;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOTFOUND") known.delete(host);
      return known.get(host) ?? Promise.reject(error);
    }
  };
  // Once a lookup is late, further dials get the last addresses at once.
  const pending = new Map<string, Promise<LookupAddress[]>>();
  const begin = (host: string): Promise<LookupAddress[]> =>
    new Promise((resolve, reject) => {
      const last = known.get(host);
      const timer = last && setTimeout(resolve, staleAfterMs, last);
      const end = (): void => {
        clearTimeout(timer);
        pending.delete(host);
      };
      refresh(host).finally(end).then(resolve, reject);
    });
  return toLookupFunction((host) => {
    if (!pending.has(host)) pending.set(host, begin(host));
    return pending.get(host)!;
  });
}
