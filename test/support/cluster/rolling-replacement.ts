import type { TestContext } from "node:test";
import { upstreamMinor } from "../upstream.ts";
import { Cluster } from "./cluster.ts";
import { Load } from "./load.ts";
import type { MemberKind } from "./member.ts";
import { applianceMinor, downgradeFor } from "./versions.ts";

async function replaceAll(cluster: Cluster, kind: MemberKind, load: Load): Promise<void> {
  for (const member of [...cluster.members]) {
    await cluster.replace(member, kind);
    await load.goesOn();
  }
}

/** etcd's default. */
export const electionTimeoutMs = 1_000;

/**
 * Replaces three upstream members by the appliance and back, under load.
 * @returns how long writes stalled in all, in milliseconds
 */
export async function replaceAndRevert(t: TestContext): Promise<number> {
  const kind: MemberKind = "upstream";
  const args = ["--election-timeout", `${electionTimeoutMs}`];
  return Cluster.with({ members: [{ kind }, { kind }, { kind }], args }, async (cluster) => {
    const load = await Load.start(cluster);
    await load.goesOn();
    await downgradeFor(cluster, applianceMinor);
    await replaceAll(cluster, "appliance", load);
    await downgradeFor(cluster, upstreamMinor());
    await replaceAll(cluster, "upstream", load);
    const { writes, unknown, stalls } = await load.finish();
    const stalledMs = Math.round(stalls.totalMs);
    t.diagnostic(
      `${writes} writes, ${unknown} unknown; ${stalls.count} stalls, ${stalledMs} ms in all, the longest ${Math.round(stalls.longestMs)} ms`,
    );
    return stalledMs;
  });
}
