// `node bench/data-checks.ts [keys] [value bytes]`: the CPU time of scrubbing and comparing, with the default settings.
// Three idle members run without the checks, and then with them until the second comparison would begin.
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { hashBytesPerInterval } from "../src/server/core/repair/limits.ts";
import { Cluster } from "../test/support/cluster/cluster.ts";
import { fill } from "../test/support/cluster/requests.ts";

const [keys = 100_000, valueBytes = 2_500] = process.argv.slice(2).map(Number);
const cycleMs = 300_000 * Math.max(1, (3 * keys * valueBytes) / hashBytesPerInterval);
/** Work after a start has ended by then, and the first check has not begun. */
const settleMs = 30_000;

function sumCpuMs({ members }: Cluster): number {
  const ticks = members.flatMap(({ pid }) => readFileSync(`/proc/${pid}/stat`, "utf8").split(" ").slice(13, 15));
  return 10 * ticks.map(Number).reduce((a, b) => a + b);
}

async function measure(cluster: Cluster, args: readonly string[], durationMs: number): Promise<string> {
  await Promise.all(cluster.members.map((member) => member.stop()));
  for (const member of cluster.members) member.start(args);
  await cluster.ready();
  await sleep(settleMs);
  const beforeMs = sumCpuMs(cluster);
  await sleep(durationMs);
  return `${((100 * (sumCpuMs(cluster) - beforeMs)) / 3 / durationMs).toFixed(2)} % of a core per member`;
}

const members = [1, 2, 3].map(() => ({ kind: "appliance", dataParent: tmpdir() }) as const);
await Cluster.with({ members }, async (cluster) => {
  const leader = await cluster.leader();
  for (let n = 0; n < keys; n += 500)
    await fill(leader, { puts: 500, prefix: `${n}/`, value: randomBytes(valueBytes) });
  console.log(`without checks: ${await measure(cluster, ["--data-check-interval=0"], 300_000)}`);
  console.log(`with checks: ${await measure(cluster, [], cycleMs)}`);
  console.log((await leader.get("/metrics"))!.body.match(/^etcd_server_data_checks_total.*/gm)?.join("\n"));
});
