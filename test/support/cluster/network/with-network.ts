import type { TestContext } from "node:test";
import { requireUpstream } from "../../upstream.ts";
import { Cluster } from "../cluster.ts";
import { Load, type LoadOptions } from "../load.ts";
import type { MemberKind } from "../member.ts";
import { requireNamespaces } from "./ip.ts";
import { Network } from "./network.ts";

export const delayMs = 200;
/** Heartbeats at about the interval of a round trip, and ten of them before an election. */
export const slowElectionTimeoutMs = 4_000;
export const slowElections = [
  "--heartbeat-interval",
  `${slowElectionTimeoutMs / 10}`,
  "--election-timeout",
  `${slowElectionTimeoutMs}`,
] as const;
export const slowLoad = { clients: 16, responseWithinMs: 5_000 } as const;

export interface Deps {
  readonly t: TestContext;
  readonly network: Network;
  readonly cluster: Cluster;
  readonly load: Load;
}

/** Runs `work` on a cluster under load whose members have a network namespace each. */
export async function withNetwork(
  t: TestContext,
  {
    kinds,
    args,
    load: loadOptions = {},
  }: { kinds: readonly MemberKind[]; args: readonly string[]; load?: LoadOptions },
  work: (deps: Deps) => Promise<void>,
): Promise<void> {
  if (requireUpstream(t, "etcd") === undefined || !requireNamespaces(t)) return;
  const network = await Network.create(kinds.length);
  try {
    const members = kinds.map((kind, place) => ({ kind, place: network.place(place + 1) }));
    await Cluster.with({ members, args }, async (cluster) => {
      const load = await Load.start(cluster, loadOptions);
      await load.goesOn();
      await work({ t, network, cluster, load });
      const { writes, unknown, stalls } = await load.finish();
      t.diagnostic(`${writes} writes, ${unknown} unknown; the longest stall ${Math.round(stalls.longestMs)} ms`);
    });
  } finally {
    network.dispose();
  }
}
