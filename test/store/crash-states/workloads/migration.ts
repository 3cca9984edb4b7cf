import assert from "node:assert/strict";
import { join } from "node:path";
import { convertToFormat2 } from "../../../formats/format-2.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import { filledMember } from "../members/made-directory.ts";
import type { Workload } from "../workload.ts";

/** The WAL begins at a snapshot, so it cannot replace a store that the migration has lost. */
const flags = ["--snapshot-count", "50"];
/** About 10 MB in all, which the migration writes in several steps. */
const valueBytesMax = 60_000;

/** The first start on a store of data format 2, and the first writes after it. */
export const migration: Workload = {
  name: "migration",
  async record(workbench) {
    const { bin, random } = workbench;
    const history = new History();
    const source = await filledMember(workbench, { bin, history, flags, valueBytesMax });
    await source.end("SIGTERM");
    await convertToFormat2(join(source.dataDir, "member/store"));
    const member = new LoneMember(workbench, flags);
    member.directory.adopt(source.dataDir, "data");
    const server = await member.start();
    assert.ok(server.countLogLines("migrating the backend to data format 3") > 0, "the store was migrated");
    await new Writer(history, { name: "later", random, valueBytesMax }).write(server.client, 3);
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
