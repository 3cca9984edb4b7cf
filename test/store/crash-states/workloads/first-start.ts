import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

/** From an empty directory to the first few writes. */
export const firstStart: Workload = {
  name: "first-start",
  async record(workbench) {
    const member = new LoneMember(workbench);
    const history = new History();
    const server = await member.start();
    const writer = new Writer(history, { name: "first", random: workbench.random, valueBytesMax: 1_000 });
    await writer.write(server.client, 5);
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
