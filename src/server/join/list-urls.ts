// Where a proxy finds members: at the URLs of --initial-cluster, in the DNS, or at a discovery service, where it does
// not register.
import type { Logger } from "../../platform/base/index.ts";
import { parseInitialCluster, type Settings } from "../../platform/config/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import { openDiscovery } from "./open-discovery.ts";
import { type LookupSrv, urlsFrom } from "./srv-cluster.ts";

interface ListedUrls {
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

interface ListDeps {
  readonly logger: Logger;
  readonly lookupSrv: LookupSrv;
}

/** @throws {Error} as long as a DNS server or discovery service does not respond, or lists no members */
export async function listUrls(settings: Settings, deps: ListDeps): Promise<ListedUrls> {
  const { discovery, discoveryEndpoints, discoverySrv, initialCluster } = settings;
  if (discoverySrv !== "") return srvUrls(settings, deps);
  if (discovery !== "" || discoveryEndpoints.length > 0) return registeredUrls(settings);
  return { peerUrls: listPeerUrls(initialCluster), clientUrls: [] };
}

/** The etcd-server records yield peer URLs, and the etcd-client records client URLs. Either kind is enough. */
async function srvUrls({ discoverySrv, discoverySrvName }: Settings, deps: ListDeps): Promise<ListedUrls> {
  const suffix = discoverySrvName === "" ? "" : `-${discoverySrvName}`;
  const query = async (service: string): Promise<readonly string[]> => {
    const [secure, plain] = await Promise.all([
      urlsFrom(`_${service}-ssl${suffix}._tcp.${discoverySrv}`, "https", deps),
      urlsFrom(`_${service}${suffix}._tcp.${discoverySrv}`, "http", deps),
    ]);
    return [...secure.urls, ...plain.urls];
  };
  const [peerUrls, clientUrls] = await Promise.all([query("etcd-server"), query("etcd-client")]);
  if (peerUrls.length + clientUrls.length > 0) return { peerUrls, clientUrls };
  throw new BootstrapError(`Cannot find the cluster: no SRV records for ${discoverySrv}`);
}

async function registeredUrls(settings: Settings): Promise<ListedUrls> {
  const service = await openDiscovery(settings);
  try {
    const registered = await service!.registrations();
    const text = registered.members.map(({ value }) => value).join(",");
    const peerUrls = listPeerUrls(parseInitialCluster(text));
    if (peerUrls.length > 0) return { peerUrls, clientUrls: [] };
    throw new BootstrapError(`Cannot find the cluster: no member is registered at ${service!.name}`);
  } finally {
    service?.close();
  }
}

function listPeerUrls(members: Settings["initialCluster"]): readonly string[] {
  return members.flatMap(({ peerUrls }) => peerUrls.map(({ href }) => href));
}
