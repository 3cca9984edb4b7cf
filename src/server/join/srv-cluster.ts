// --discovery-srv: the members of a new cluster from the DNS. Queries for domain d:
//
//   _etcd-server-ssl._tcp.d    https peer URLs        with --discovery-srv-name n: _etcd-server-ssl-n._tcp.d
//   _etcd-server._tcp.d        http peer URLs                                      _etcd-server-n._tcp.d

import { includesUrl } from "../../platform/address/index.ts";
import { errorMessage, type ListedMember, type Logger } from "../../platform/base/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import { AddressBook, type AddressBookDeps } from "./same-urls.ts";

/** One DNS record: a host, perhaps with a final dot, and a port. */
export interface SrvRecord {
  readonly name: string;
  readonly port: number;
}

/** Rejects if there are no such records. */
export type LookupSrv = (name: string) => Promise<readonly SrvRecord[]>;

/** Host names of the records may appear in the DNS a little later than the records. */
const retryForMs = 5_000;

export interface SrvQuery {
  readonly domain: string;
  /** Suffix of the service; may be empty. */
  readonly serviceName: string;
  readonly ownName: string;
  /** This member's advertised peer URLs: a record that leads to one of them is this member's. */
  readonly ownUrls: readonly string[];
}

interface SrvDeps extends AddressBookDeps {
  readonly lookupSrv: LookupSrv;
}

/**
 * This member's entry has its name. The others are numbered from 0, as the DNS does not have their names.
 * @throws {BootstrapError} that names the queries
 */
export async function srvCluster(query: SrvQuery, deps: SrvDeps): Promise<readonly ListedMember[]> {
  const { domain, serviceName, ownName, ownUrls } = query;
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  const services = [
    { scheme: "https", asked: `_etcd-server-ssl${suffix}._tcp.${domain}` },
    { scheme: "http", asked: `_etcd-server${suffix}._tcp.${domain}` },
  ];
  const responses = await Promise.all(services.map(({ scheme, asked }) => urlsFrom(asked, scheme, deps)));
  const urls = responses.flatMap((response) => response.urls);
  const asked = services.map((service) => service.asked).join(" and ");
  if (urls.length === 0) {
    const reasons = responses.map(({ reason }) => reason).join("; ");
    throw new BootstrapError(`Cannot discover the cluster: no SRV records at ${asked}: ${reasons}`);
  }
  const own = await listUrls(ownUrls, urls, new AddressBook({ ...deps, retryForMs }));
  if (own.length === 0) {
    throw new BootstrapError(
      `Cannot discover the cluster: cannot find local etcd member "${ownName}" in SRV records: none of ${urls.join(", ")} (from ${asked}) is ${ownUrls.join(", ")}`,
    );
  }
  const others = urls.filter((url) => !own.includes(url));
  return [{ name: ownName, peerUrls: own }, ...numbered(others, ownName)];
}

interface SrvResponse {
  readonly urls: readonly string[];
  /** Why there are no records. */
  readonly reason: string;
}

export async function urlsFrom(
  asked: string,
  scheme: string,
  { lookupSrv, logger }: { readonly lookupSrv: LookupSrv; readonly logger: Logger },
): Promise<SrvResponse> {
  try {
    const records = await lookupSrv(asked);
    const urls = records.map(({ name, port }) => `${scheme}://${bareHost(name)}:${port}`);
    logger.info("got bootstrap from DNS for etcd-server", { asked, urls });
    return { urls, reason: "no records" };
  } catch (error) {
    logger.warn("failed to resolve during SRV discovery", { asked, error: errorMessage(error) });
    return { urls: [], reason: errorMessage(error) };
  }
}

/** Records have a final dot, URLs do not. */
function bareHost(name: string): string {
  return name.replace(/\.$/, "");
}

/** Returns the `urls` that belong to this member. Host names are resolved only if no URL matches literally. */
async function listUrls(
  ownUrls: readonly string[],
  urls: readonly string[],
  addresses: AddressBook,
): Promise<readonly string[]> {
  const written = urls.filter((url) => includesUrl(ownUrls, url));
  if (written.length > 0) return written;
  const found: string[] = [];
  for (const url of urls) {
    for (const own of ownUrls) {
      const isOwn = await addresses.areSame([url], [own]).catch(() => false);
      if (isOwn && !found.includes(url)) found.push(url);
    }
  }
  return found;
}

/** Names the members "0", "1" and so on, skipping this member's own name. */
function numbered(urls: readonly string[], ownName: string): ListedMember[] {
  const names = [...urls.keys(), urls.length].map(String).filter((name) => name !== ownName);
  return urls.map((url, n) => ({ name: names[n]!, peerUrls: [url] }));
}
