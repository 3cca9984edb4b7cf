// Whether URLs name the same socket. Operators write one address in several ways, or use a name for it.
import { isIP } from "node:net";
import { formatHostPort } from "./host-port.ts";
import { canonicalHost } from "./ip.ts";
import type { LookupHost } from "./resolve.ts";
import { parseUrl, type TcpUrl } from "./url.ts";

/** One text for all spellings of a URL, only for comparisons. An invalid URL equals only itself. */
function canonicalUrl(text: string): string {
  const url = parseUrl(text);
  if (url.kind === "invalid") return text;
  return url.kind === "unix" ? url.href : formatCanonical(url);
}

function formatCanonical({ scheme, host, port }: TcpUrl): string {
  return `${scheme}://${formatHostPort(canonicalHost(host), port)}`;
}

/** In any spelling. Names are not resolved. */
export function includesUrl(urls: readonly string[], url: string): boolean {
  return urls.map(canonicalUrl).includes(canonicalUrl(url));
}

/** In any spelling and order. Names are not resolved. */
export function isSameUrlList(some: readonly string[], others: readonly string[]): boolean {
  return some.map(canonicalUrl).sort().join() === others.map(canonicalUrl).sort().join();
}

/**
 * The first of `urls` that leads to none of the sockets of `among`. Every address of a name counts, because resolvers
 * change their order. Names are resolved only if the texts differ.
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

/** Whether every URL of each list has a match in the other (etcd: URLStringsEqual). @throws the error of a lookup */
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
