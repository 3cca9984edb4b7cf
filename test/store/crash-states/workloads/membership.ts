import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { RecordedCluster } from "../members/recorded-cluster.ts";
import type { Workload } from "../workload.ts";

const writesBetween = 60;
const valueBytesMax = 5_000;

/** A learner is added and promoted, the leader is killed and comes back, and another member is removed. */
export const membership: Workload = {
  name: "membership",
  async record(workbench) {
    const history = new History();
    const writer = new Writer(history, { name: "writer", random: workbench.random, valueBytesMax });
    const cluster = await RecordedCluster.start(workbench, history);
    await writer.write(cluster.client(0), writesBetween);
    const leader = await cluster.leader(0);
    const added = await cluster.add(leader, { isLearner: true });
    await cluster.start(added);
    await cluster.promote(leader, added);
    await writer.write(cluster.client(added), writesBetween);
    await cluster.kill(leader);
    await writer.write(cluster.client(added), writesBetween);
    await cluster.start(leader);
    const next = await cluster.leader(added);
    const removed = [0, 1, 2].find((place) => place !== leader && place !== next)!;
    await cluster.remove(added, removed);
    await writer.write(cluster.client(added), writesBetween);
    return cluster.recording();
  },
};
