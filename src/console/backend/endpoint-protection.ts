// Which advertised URLs `etcdctl console` may use. None may expose what the endpoints of the command line protect.
import { type ClientOptions, parseEndpoint } from "../../client/light/index.ts";
import { isLoopback } from "../../platform/address/index.ts";

/** A local endpoint may be the entrance of an encrypted tunnel. */
const protection = { none: 0, local: 1, tls: 2 } as const;

type Given = Pick<ClientOptions, "endpoints" | "tls">;

/** @throws {TypeError} for an invalid endpoint */
function rate(url: string, { tls }: Given): number {
  const endpoint = parseEndpoint(url);
  if (endpoint.tls === "always" || (endpoint.tls === "optional" && tls !== undefined)) return protection.tls;
  const isLocal = endpoint.kind === "unix" || endpoint.host === "localhost" || isLoopback(endpoint.host);
  return isLocal ? protection.local : protection.none;
}

export function usesTls(url: string, given: Given): boolean {
  return rate(url, given) === protection.tls;
}

export function isPlainLocal(url: string, given: Given): boolean {
  return rate(url, given) === protection.local;
}

/** TLS is never given up. A local endpoint is left for plain text on the network only by calls without credentials. */
export function isProtectedEnough(url: string, given: Given & { readonly hasCredentials: boolean }): boolean {
  const needed = Math.min(...given.endpoints.map((endpoint) => rate(endpoint, given)));
  return rate(url, given) >= needed || (needed === protection.local && !given.hasCredentials);
}
