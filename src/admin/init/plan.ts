// What to set up, and the resulting settings.

import { isIP } from "node:net";
import { formatHostPort } from "../../platform/address/index.ts";
import { serviceFiles } from "../../platform/config/index.ts";
import { filesIn, proxyFilesIn } from "../certs/holder-files.ts";
import { tlsSettings } from "../certs/host-settings.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { localizeSettings, type PortableSettings } from "./operator-settings.ts";

export interface Host {
  readonly name: string;
  /** An IP address, or a name that the other machines can resolve. */
  readonly address: string;
}

export interface Place {
  readonly name: string;
  readonly dataDir: string;
  readonly ports: Ports;
  /** Directory for certificates; undefined without TLS. */
  readonly certificates: string | undefined;
  /** Whether the certificates are from a shared CA, and so renew themselves. */
  readonly renews?: boolean;
  /** Further settings, from the command line. */
  readonly givenSettings?: PortableSettings;
}

export interface Ports {
  readonly client: number;
  readonly peer: number;
}

interface SinglePlan extends Place {
  readonly kind: "single";
  /** Without an address, the member listens only on localhost. */
  readonly address: string | undefined;
}

export interface ClusterPlan extends Place {
  readonly kind: "cluster";
  /** All members; `name` is one of them. */
  readonly hosts: readonly Host[];
  readonly token: string;
}

export interface JoinPlan extends Place {
  readonly kind: "join";
  /** Settings of other members, for `planRewrite`. They apply unless this machine has its own values. */
  readonly inherited?: PortableSettings | undefined;
  readonly address: string;
  readonly learner: boolean;
  /** Whether init adds the member to the cluster, instead of leaving that to the operator. */
  readonly add: boolean;
}

export interface ProxyPlan extends Place {
  readonly kind: "proxy";
  /** Without an address, the proxy listens only on localhost. */
  readonly address: string | undefined;
  /** Client URLs of members. */
  readonly endpoints: readonly string[];
  readonly isReadonly: boolean;
  /** The operator's TLS files for connections to members, as an alternative to `certificates`. Empty if unset. */
  readonly files: { readonly ca: string; readonly cert: string; readonly key: string };
}

export type Plan = SinglePlan | ClusterPlan | JoinPlan | ProxyPlan;

/** The settings file that etcd.service reads. */
export const serviceFile: string = serviceFiles[0]!;

export function singleSettings(plan: SinglePlan): ConfValues {
  const { name, dataDir, address, ports } = plan;
  const localPeerUrl = url(plan, { host: "localhost", port: ports.peer });
  // If there is an address, the peer URL uses it, so that members on other machines can join later.
  const peers: Pair[] =
    address === undefined
      ? [
          ["ETCD_LISTEN_PEER_URLS", localPeerUrl],
          ["ETCD_INITIAL_ADVERTISE_PEER_URLS", localPeerUrl],
        ]
      : peerSettings(plan, address);
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address ?? "localhost"),
    ...peers,
    ...certificateSettings(plan, name),
    ...localizeSettings(plan.givenSettings, address),
  ]);
}

/** The settings for any machine of the cluster. */
export function clusterSettings(plan: ClusterPlan, { name, address }: Host): ConfValues {
  const { dataDir, hosts, ports, token } = plan;
  const peerUrlOf = (host: Host) => url(plan, { host: host.address, port: ports.peer });
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address),
    ...peerSettings(plan, address),
    ["ETCD_INITIAL_CLUSTER", hosts.map((host) => `${host.name}=${peerUrlOf(host)}`).join(",")],
    ["ETCD_INITIAL_CLUSTER_TOKEN", token],
    ["ETCD_INITIAL_CLUSTER_STATE", "new"],
    ...certificateSettings(plan, name),
    ...localizeSettings(plan.givenSettings, address),
  ]);
}

/** @param initialCluster - All members including this one, as `name=URL,name=URL`. */
export function joinSettings(plan: JoinPlan, initialCluster: string): ConfValues {
  const { name, dataDir, address } = plan;
  return new Map([
    ["ETCD_NAME", name],
    ["ETCD_DATA_DIR", dataDir],
    ...clientSettings(plan, address),
    ...peerSettings(plan, address),
    ["ETCD_INITIAL_CLUSTER", initialCluster],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
    ...certificateSettings(plan, name),
    ...localizeSettings(plan.givenSettings, address),
  ]);
}

type Pair = readonly [string, string];

function clientSettings(place: Place, address: string): Pair[] {
  return [
    ["ETCD_LISTEN_CLIENT_URLS", clientListeners(place, address)],
    ["ETCD_ADVERTISE_CLIENT_URLS", url(place, { host: address, port: place.ports.client })],
  ];
}

function peerSettings(place: Place, address: string): Pair[] {
  const peerUrl = (host: string) => url(place, { host, port: place.ports.peer });
  return [
    ["ETCD_LISTEN_PEER_URLS", peerUrl(isIP(address) === 0 ? "0.0.0.0" : address)],
    ["ETCD_INITIAL_ADVERTISE_PEER_URLS", peerUrl(address)],
  ];
}

function certificateSettings({ certificates, renews = false }: Place, name: string): Pair[] {
  return certificates === undefined ? [] : tlsSettings(filesIn(certificates, name), renews);
}

export function proxySettings(plan: ProxyPlan): ConfValues {
  const { dataDir, endpoints, files, isReadonly, address } = plan;
  const settings: Pair[] = [
    ["ETCD_NAME", plan.name === "default" ? "" : plan.name],
    ["ETCD_DATA_DIR", dataDir],
    ["ETCD_LISTEN_CLIENT_URLS", clientListeners(plan, address ?? "localhost")],
    ["ETCD_PROXY", isReadonly ? "readonly" : "on"],
    ["ETCD_PROXY_ENDPOINTS", endpoints.join(",")],
    ["ETCD_TRUSTED_CA_FILE", files.ca],
    ["ETCD_CLIENT_CERT_FILE", files.cert],
    ["ETCD_CLIENT_KEY_FILE", files.key],
    ...(plan.certificates === undefined ? [] : secureProxySettings(plan, plan.certificates)),
  ];
  return new Map([...settings.filter(([, value]) => value !== ""), ...localizeSettings(plan.givenSettings, address)]);
}

/** The settings with which a proxy connects to members. */
export function proxyTlsSettings({ name, renews }: Pick<Place, "name" | "renews">, directory: string): Pair[] {
  const { pairs, caBundle, revoked } = proxyFilesIn(directory, name);
  return [
    ["ETCD_TRUSTED_CA_FILE", caBundle[0]!],
    ["ETCD_CLIENT_CRL_FILE", revoked[0]!],
    ["ETCD_CLIENT_CERT_FILE", pairs[0]!.cert],
    ["ETCD_CLIENT_KEY_FILE", pairs[0]!.key],
    ["ETCD_AUTO_RENEW_CERTS", renews === true ? "true" : ""],
  ];
}

/** Programs on the proxy's own host need no TLS; other machines need a certificate. */
function secureProxySettings(plan: ProxyPlan, directory: string): Pair[] {
  const { name, address, ports } = plan;
  const { cert, key } = proxyFilesIn(directory, name).pairs[0]!;
  const plain = (host: string) => url({ certificates: undefined }, { host, port: ports.client });
  const common = proxyTlsSettings(plan, directory);
  if (address === undefined) return [...common, ["ETCD_LISTEN_CLIENT_URLS", plain("localhost")]];
  // With a host name, the TLS listener binds the wildcard address, so no plaintext listener can share its port.
  const listeners = listenHosts(address).map((host, at) =>
    at === 0 ? url(plan, { host, port: ports.client }) : plain(host),
  );
  return [
    ...common,
    ["ETCD_LISTEN_CLIENT_URLS", listeners.join(",")],
    ["ETCD_CERT_FILE", cert],
    ["ETCD_KEY_FILE", key],
    ["ETCD_CLIENT_CERT_AUTH", "true"],
  ];
}

function clientListeners(place: Place, address: string): string {
  return listenHosts(address)
    .map((host) => url(place, { host, port: place.ports.client }))
    .join(",");
}

/**
 * Returns the addresses to bind, which cover etcdctl's default of 127.0.0.1. A loopback address is bound alone, because
 * several members may then share the machine.
 */
function listenHosts(address: string): string[] {
  if (address === "localhost" || address.startsWith("127.")) return [address];
  return isIP(address) === 0 ? ["0.0.0.0"] : [...new Set([address, "127.0.0.1"])];
}

export function url(
  { certificates }: Pick<Place, "certificates">,
  { host, port }: { readonly host: string; readonly port: number },
): string {
  const scheme = certificates === undefined ? "http" : "https";
  return `${scheme}://${formatHostPort(host, port)}`;
}

/**
 * The settings of `--recommended`, except for those that the operator has chosen. A joining member gets no retention
 * of its own: as the leader, it would apply it to the whole cluster.
 */
export function recommendSettings(plan: Plan, chosen: ConfValues): ConfValues {
  const settings: Pair[] = [["ETCD_READABLE_JOURNAL", "true"]];
  if (plan.kind === "proxy") {
    const certificates = plan.address === undefined ? undefined : plan.certificates;
    const own = url({ certificates }, { host: plan.address ?? "localhost", port: plan.ports.client });
    settings.push(["ETCD_ADVERTISE_CLIENT_URLS", own]);
  } else if (plan.kind !== "join" && chosen.get("ETCD_AUTO_COMPACTION_MODE") !== "revision") {
    settings.push(["ETCD_AUTO_COMPACTION_RETENTION", "24h"]);
  }
  return new Map(settings.filter(([variable]) => !chosen.has(variable)));
}
