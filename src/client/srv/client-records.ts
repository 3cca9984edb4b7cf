import { getServers, resolveSrv } from "node:dns/promises";
import { formatHostPort, parseHostPort } from "../../platform/address/index.ts";
import { lookupSrv } from "../../platform/dial/index.ts";

/** A server from a domain's client SRV records. */
export interface ClientRecord {
  readonly scheme: "http" | "https";
  /** The fully qualified host name, with a trailing dot. */
  readonly host: string;
  readonly port: number;
  /** Servers with the lowest value are preferred. */
  readonly priority: number;
  /** Share of the clients, among servers of the same priority. */
  readonly weight: number;
}

/** Formats a record as a URL. The host keeps its trailing dot, as in upstream etcdctl. */
export function formatRecordUrl({ scheme, host, port }: ClientRecord): string {
  return `${scheme}://${host}:${port}`;
}

/**
 * Looks up the SRV records `_etcd-client-ssl._tcp.<domain>` and `_etcd-client._tcp.<domain>`. A `serviceName` is
 * appended to the service as `-<serviceName>`. The TLS records come first, and each group is sorted by priority and
 * then by weight.
 * @throws {Error} if both lookups fail
 */
export async function findClientRecords(domain: string, serviceName: string): Promise<ClientRecord[]> {
  const suffix = serviceName === "" ? "" : `-${serviceName}`;
  const [secure, plain] = await Promise.allSettled([
    lookUp(`_etcd-client-ssl${suffix}._tcp.${domain}`, "https"),
    lookUp(`_etcd-client${suffix}._tcp.${domain}`, "http"),
  ]);
  if (secure.status === "rejected" && plain.status === "rejected") {
    throw new Error(`dns lookup errors: ${formatLookupError(secure)} and ${formatLookupError(plain)}`);
  }
  return [secure, plain].flatMap((found) => (found.status === "fulfilled" ? found.value : []));
}

async function lookUp(name: string, scheme: ClientRecord["scheme"]): Promise<ClientRecord[]> {
  const records = await lookupSrv(name, { resolveSrv });
  return records
    .toSorted((a, b) => a.priority - b.priority || b.weight - a.weight)
    .map(({ name: host, port, priority, weight }) => {
      return { scheme, host: `${host.replace(/\.$/, "")}.`, port, priority, weight };
    });
}

/** Maps DNS error codes to the messages of Go's net package. */
const reasons: Readonly<Record<string, string>> = {
  ENOTFOUND: "no such host",
  ENODATA: "no such host",
  ESERVFAIL: "server misbehaving",
  EREFUSED: "server misbehaving",
  ECONNREFUSED: "connection refused",
  ETIMEOUT: "i/o timeout",
};

function formatLookupError({ reason }: PromiseRejectedResult): string {
  const { code = "", hostname, message } = reason as NodeJS.ErrnoException & { hostname?: string };
  const text = reasons[code];
  if (text === undefined || hostname === undefined) return message;
  const [server = ""] = getServers();
  return `lookup ${hostname} on ${parseHostPort(server) === undefined ? formatHostPort(server, 53) : server}: ${text}`;
}
