// How the applications of a row reach the cluster.
import type { TestContext } from "node:test";
import { clientPort } from "../support/cluster/network/network.ts";
import { proxyKinds, type RunningProxy, startProxy } from "../support/cluster/proxy.ts";
import { ownCommand } from "../support/own-command.ts";
import type { Fault } from "./faults.ts";
import { clientHost, type Library, type Site } from "./site.ts";

type Hosts = Parameters<Fault>[1];

export interface Route {
  readonly name: string;
  readonly endpoints: readonly string[];
  /** "healthy" if the fault affects none of the endpoints. */
  readonly kind: "healthy" | "affected" | RunningProxy["kind"];
  readonly libraries: readonly Library[];
}

const libraries = ["Node", "Go"] as const;

export function listMemberRoutes({ clientUrl }: Site, { host, peers }: Hosts): Route[] {
  return [
    { name: "all members", endpoints: [host, ...peers].map(clientUrl), kind: "affected", libraries },
    ...peers.map((peer): Route => ({ name: `m${peer}`, endpoints: [clientUrl(peer)], kind: "healthy", libraries })),
  ];
}

/** Starts both proxies on the clients' host, the reverse proxy first in the result. */
export function openProxyRoutes(t: TestContext, site: Site, { host, peers }: Hosts): Promise<Route[]> {
  const { directAddress, launcher } = site.network.host(clientHost);
  const memberUrls = [host, ...peers].map(site.clientUrl);
  const common = { memberUrls, tls: site.proxyTls, command: [...launcher, ...ownCommand("etcd")] };
  return Promise.all(
    proxyKinds.map(async (kind, n): Promise<Route> => {
      const { url, process } = await startProxy(t, { ...common, kind, endpoint: `${directAddress}:${clientPort + n}` });
      t.after(() => t.passed || t.diagnostic(`== ${kind}\n${process.log.tail}`));
      const others = kind === "reverse proxy" ? (["JSON", "websocket"] as const) : [];
      return { name: `the ${kind}`, endpoints: [url], kind, libraries: [...libraries, ...others] };
    }),
  );
}
