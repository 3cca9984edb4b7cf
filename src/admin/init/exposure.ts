// No command makes data reachable from the network without TLS, unless the operator gives --tls=false. Pure functions.

import { isLoopback, urlHost } from "../../platform/address/index.ts";
import type { ClusterMember } from "../../platform/base/index.ts";
import { invalidArgument } from "../error.ts";
import type { Plan } from "./plan.ts";

/** Whether any machine of the plan listens on more than loopback. */
export function isOnNetwork(plan: Plan): boolean {
  const addresses = plan.kind === "cluster" ? plan.hosts.map(({ address }) => address) : [plan.address ?? "localhost"];
  return !addresses.every(isLoopback);
}

/** @throws {AdminError} if the address would open a loopback port without TLS to the network */
export function rejectOpening(
  { name, clientUrls, peerUrls }: Pick<ClusterMember, "name" | "clientUrls" | "peerUrls">,
  address: string,
): void {
  const isOpened = (urls: readonly string[]): boolean =>
    urls.some((url) => url.startsWith("http:")) && urls.every((url) => isLoopback(urlHost(url)));
  if (isLoopback(address) || ![clientUrls, peerUrls].some(isOpened)) return;
  const advice = "first run etcdctl cluster enable-tls, and again with --finish; or accept this with --tls=false";
  throw invalidArgument(
    `${name} listens on localhost without TLS, and at ${address} any host could reach its data: ${advice}`,
  );
}
