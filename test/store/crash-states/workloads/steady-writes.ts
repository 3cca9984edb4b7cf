import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const clients = 6;
const rounds = 5;
const writesEach = 50;
/** Longer than the store delays a batch: after a pause everything before it has been written. */
const pauseMs = 150;
/** Some values are larger than a block of a segment, and others share one. */
const valueBytesMax = 30_000;

/** Several clients write concurrently, with pauses, while leases are granted and revoked. */
export const steadyWrites: Workload = {
  name: "steady-writes",
  async record(workbench) {
    const { random } = workbench;
    const member = new LoneMember(workbench, ["--snapshot-count", "20"]);
    const history = new History();
    const server = await member.start();
    const writers = Array.from(
      { length: clients },
      (_, n) => new Writer(history, { name: `writer-${n}`, random, valueBytesMax }),
    );
    const first = writers[0]!;
    for (let round = 0; round < rounds; round++) {
      await first.lease(server.client, BigInt(2 * round + 1));
      await first.lease(server.client, BigInt(2 * round + 2));
      await Promise.all(writers.map((writer) => writer.write(server.client, writesEach)));
      await first.revoke(server.client, BigInt(2 * round + 1));
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
