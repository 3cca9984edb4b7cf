import assert from "node:assert/strict";
import { damageBackend } from "../../../support/data-faults.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import { filledMember } from "../members/made-directory.ts";
import type { Workload } from "../workload.ts";

/** A start that rebuilds a damaged backend from the WAL and exchanges it, and the first writes after it. */
export const repair: Workload = {
  name: "repair",
  async record(workbench) {
    const { bin, random } = workbench;
    const history = new History();
    const source = await filledMember(workbench, { bin, history });
    await source.end("SIGTERM");
    damageBackend(source.dataDir);
    const member = new LoneMember(workbench);
    member.directory.adopt(source.dataDir, "data");
    const server = await member.start();
    assert.equal(server.countLogLines("repaired the member's data"), 1);
    await new Writer(history, { name: "later", random, valueBytesMax: 100 }).write(server.client, 3);
    await server.end("SIGKILL");
    return member.recording(history, { isDamaged: true });
  },
};
