// Checks whether URLs refer to the same socket. An address can be spelled in several ways, or be given as a host name.
import { isIP } from "node:net";
import { formatHostPort } from "./host-port.ts";
import { canonicalHost } from "./ip.ts";
import type { LookupHost } from "./resolve.ts";
import { parseUrl, type TcpUrl } from "./url.ts";

/** Returns the same text for all spellings of a URL. Use it only to compare. An invalid URL is returned unchanged. */
function canonicalUrl(text: string): string {
  const url = parseUrl(text);
  if (url.kind === "invalid") return text;
  return url.kind === "unix" ? url.href : formatCanonical(url);
}

function formatCanonical({ scheme, host, port }: TcpUrl): string {
  return `${scheme}://${formatHostPort(canonicalHost(host), port)}`;
}

/** Reports whether `urls` contains `url` in any spelling. Host names are not resolved. */
export function includesUrl(urls: readonly string[], url: string): boolean {
  return urls.map(canonicalUrl).includes(canonicalUrl(url));
}

/** Reports whether the lists have the same URLs, in any spelling and order. Host names are not resolved. */
export function isSameUrlList(some: readonly string[], others: readonly string[]): boolean {
  return some.map(canonicalUrl).sort().join() === others.map(canonicalUrl).sort().join();
}

/**
 * Returns the first of `urls` that shares no socket address with any URL in `among`. All addresses of a host name are
 * compared, because resolvers vary their order. Names are resolved only if the URLs differ as text.
 * @throws the error of a lookup
 */
export async function findUnmatchedUrl(
  urls: readonly string[],
  { among, lookup }: { readonly among: readonly string[]; readonly lookup: LookupHost },
): Promise<string | undefined> {
  const differing = urls.filter((url) => !includesUrl(among, url));
  if (differing.length === 0) return undefined;
  const resolveAll = (list: readonly string[]) => Promise.all(list.map((url) => resolveUrl(url, lookup)));
  const [wanted, offered] = await Promise.all([resolveAll(differing), resolveAll(among)]);
  const sockets = new Set(offered.flat());
  return differing.find((_, at) => !wanted[at]!.some((socket) => sockets.has(socket)));
}

/**
 * Whether every URL of each list has a match in the other (etcd: URLStringsEqual).
 * @throws the error of a lookup
 */
export async function leadToSameSockets(
  [some, others]: readonly [readonly string[], readonly string[]],
  lookup: LookupHost,
): Promise<boolean> {
  if (some.length !== others.length) return false;
  const missing = await findUnmatchedUrl(some, { among: others, lookup });
  return (missing ?? (await findUnmatchedUrl(others, { among: some, lookup }))) === undefined;
}

async function resolveUrl(text: string, lookup: LookupHost): Promise<readonly string[]> {
  const url = parseUrl(text);
  if (url.kind !== "tcp" || url.host === "" || isIP(url.host) !== 0) return [canonicalUrl(text)];
  return (await lookup(url.host)).map((host) => formatCanonical({ ...url, host }));
}
