import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { RecordedCluster } from "../members/recorded-cluster.ts";
import type { Workload } from "../workload.ts";

const writesAway = 150;
const valueBytesMax = 20_000;

/**
 * A member is down while the cluster continues, compacts the log, and grows from three voters to five. When it is back
 * it gets a snapshot, and has to know all five. (The fifth never runs, and is not needed.)
 */
export const catchingUp: Workload = {
  name: "catching-up",
  async record(workbench) {
    const history = new History();
    const writer = new Writer(history, { name: "writer", random: workbench.random, valueBytesMax });
    const cluster = await RecordedCluster.start(workbench, history);
    await writer.write(cluster.client(0), 30);
    const leader = await cluster.leader(0);
    const away = (leader + 1) % 3;
    await cluster.kill(away);
    await writer.write(cluster.client(leader), writesAway);
    await cluster.start(await cluster.add(leader));
    await cluster.add(leader);
    await writer.write(cluster.client(leader), writesAway);
    await cluster.start(away);
    await writer.write(cluster.client(away), 20);
    // From now on this member is needed for every write.
    await cluster.kill((leader + 2) % 3);
    await writer.write(cluster.client(away), 20);
    return cluster.recording();
  },
};
