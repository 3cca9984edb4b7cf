import { join } from "node:path";
import { History } from "../clients/history.ts";
import { filledMember, recordCreation, runTool } from "../members/made-directory.ts";
import type { Workload } from "../workload.ts";

/** `etcdutl snapshot restore` creates a data directory. */
export const restore: Workload = {
  name: "restore",
  async record(workbench) {
    const { bin, scratch } = workbench;
    const history = new History();
    const source = await filledMember(workbench, { bin, history });
    const file = join(scratch, "snapshot.db");
    const save = ["--endpoints", source.endpoint, "snapshot", "save", file];
    await runTool(join(bin, "etcdctl"), save);
    await source.end("SIGKILL");
    const args = (dataDir: string) => ["snapshot", "restore", file, "--data-dir", dataDir];
    return recordCreation(workbench, { history, args });
  },
};
