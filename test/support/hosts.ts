// Machines on one network, each a network namespace with an address of its own, which this process reaches too.
//
//   this process ── 198.18.x.1 ── bridge ──┬── 198.18.x.2   host 1
//                                          ├── 198.18.x.3   host 2
import type { TestContext } from "node:test";
import { deleteLeftovers, deleteNamespaces, freeSubnet, inNamespace, ip } from "./cluster/network/ip.ts";

const prefix = "etcd-host";

export interface Host {
  /** Of its network namespace, at /run/netns. */
  readonly namespace: string;
  readonly address: string;
  /** The interface that leads to it, here. */
  readonly port: string;
  /** Command that starts a program on this host. */
  readonly launcher: readonly string[];
}

/** Names are not reused, as the kernel takes some time to clean up a namespace. */
let networksMade = 0;

/** Needs what `requireNamespaces` checks for. */
export function makeHosts(t: Pick<TestContext, "after">, count: number): readonly Host[] {
  deleteLeftovers(prefix);
  const subnet = freeSubnet();
  const name = `${process.pid}-${++networksMade}`;
  const bridge = `eb${name}`;
  const hosts = Array.from({ length: count }, (_, at): Host => {
    const namespace = `${prefix}-${name}-${at + 1}`;
    return { namespace, address: `${subnet}.${at + 2}`, port: `h${name}-${at + 1}`, launcher: inNamespace(namespace) };
  });
  t.after(() => {
    deleteNamespaces(hosts.map(({ namespace }) => namespace));
    ip([`link delete ${bridge}`]);
  });
  ip([`link add ${bridge} type bridge`, `address add ${subnet}.1/24 dev ${bridge}`, `link set ${bridge} up`]);
  for (const { namespace, address, port } of hosts) {
    ip([
      `netns add ${namespace}`,
      `link add ${port} type veth peer name eth0 netns ${namespace}`,
      `link set ${port} master ${bridge} up`,
    ]);
    ip(["link set lo up", `address add ${address}/24 dev eth0`, "link set eth0 up"], namespace);
  }
  return hosts;
}
