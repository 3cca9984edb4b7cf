import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const writesEach = 120;
const valueBytesMax = 30_000;

/** Several stops and kills, each followed by a start, before the power is cut. */
export const restarts: Workload = {
  name: "restarts",
  async record(workbench) {
    const { random } = workbench;
    const member = new LoneMember(workbench, ["--snapshot-count", "100"]);
    const history = new History();
    const writers = ["a", "b", "c"].map((name) => new Writer(history, { name, random, valueBytesMax }));
    for (const signal of ["SIGTERM", "SIGKILL", "SIGTERM", "SIGKILL"] as const) {
      const server = await member.start();
      const writing = writers.map((writer) => writer.write(server.client, writesEach));
      // When the first is done, the server is stopped while the others are in the middle of a write.
      await Promise.race(writing);
      await server.end(signal);
      await Promise.all(writing);
    }
    return member.recording(history);
  },
};
