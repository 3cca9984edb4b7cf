import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

/**
 * WAL segments are 64 MB: this fills the first and continues in the second, and snapshots let the first be removed.
 */
const writes = 150;
const valueBytesMax = 1_000_000;
const flags = ["--snapshot-count", "20", "--snapshot-catchup-entries", "5"];
const keeping = ["--max-wals", "1", "--max-snapshots", "1"];

/** Large values, so that the WAL and the history begin new segments, and old WAL files are removed. */
export const rotation: Workload = {
  name: "rotation",
  async record(workbench) {
    const { random } = workbench;
    const member = new LoneMember(workbench, [...flags, ...keeping]);
    const history = new History();
    const server = await member.start();
    const writer = new Writer(history, { name: "large", random, valueBytesMax });
    await writer.write(server.client, writes);
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
