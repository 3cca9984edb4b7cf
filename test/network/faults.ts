// The faults of the matrix. Each affects the host of one member, so the other two remain a quorum.
import type { Link, Network } from "../support/cluster/network/network.ts";

/** `host` is the number of the faulty member's host, and `peers` are those of the other members. */
export type Fault = (network: Network, at: { host: number; peers: readonly number[] }) => Promise<void>;

function onAllLinks(link: Link): Fault {
  return (network, { host }) => network.around(host, link);
}

function withNameDelay(delayMs: number, fault: Fault): Fault {
  return (network, at) => {
    network.delayName(at.host, delayMs);
    return fault(network, at);
  };
}

const silence = onAllLinks({ loss: 1 });
/** Names are looked up only for new connections. */
const resetConnections = onAllLinks({ firewall: { connections: "established", action: "reject" } });

export const faults: Readonly<Record<string, Fault>> = {
  delay: onAllLinks({ delayMs: 50 }),
  bandwidth: onAllLinks({ megabitsPerSecond: 1 }),
  loss: onAllLinks({ loss: 0.05 }),
  "silent host": silence,
  partition: (network, { host, peers }) => network.around(host, { others: peers, loss: 1 }),
  "outbound partition": async (network, { host, peers }) => {
    for (const peer of peers) await network.oneWay(host, peer, { loss: 1 });
  },
  "inbound partition": async (network, { host, peers }) => {
    for (const peer of peers) await network.oneWay(peer, host, { loss: 1 });
  },
  "rejecting firewall": onAllLinks({ firewall: { connections: "all", action: "reject" } }),
  "forgotten NAT entries": onAllLinks({ firewall: { connections: "established", action: "drop" } }),
  "slow DNS": withNameDelay(3_000, resetConnections),
  "silent DNS": withNameDelay(Number.POSITIVE_INFINITY, resetConnections),
  "lost site": withNameDelay(Number.POSITIVE_INFINITY, silence),
};
