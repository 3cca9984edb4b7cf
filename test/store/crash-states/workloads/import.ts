import { dirname } from "node:path";
import { upstreamEtcd } from "../../../support/upstream.ts";
import { History } from "../clients/history.ts";
import { LoneMember } from "../members/lone-member.ts";
import { filledMember, recordCreation } from "../members/made-directory.ts";
import type { Workload } from "../workload.ts";

const upstream = dirname(upstreamEtcd);

/** `etcdutl import` creates a data directory from upstream etcd's. */
export const importing: Workload = {
  name: "import",
  needsUpstream: true,
  async record(workbench) {
    const history = new History();
    const source = await filledMember(workbench, { bin: upstream, history });
    await source.end("SIGTERM");
    const args = (dataDir: string) => ["import", source.dataDir, "--data-dir", dataDir];
    return recordCreation(workbench, { history, args });
  },
};

/** A member imports upstream etcd's data directory in place, and continues with it. */
export const takingOver: Workload = {
  name: "taking-over",
  needsUpstream: true,
  async record(workbench) {
    const history = new History();
    const source = await filledMember(workbench, { bin: upstream, history });
    await source.end("SIGTERM");
    const member = new LoneMember(workbench, ["--import-upstream-data"]);
    member.directory.adopt(source.dataDir, "data");
    const server = await member.start();
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
