import { formatHexId } from "../../platform/base/index.ts";
import { readProcessStats } from "../../platform/host/index.ts";
import type { Member } from "../core/index.ts";

/**
 * The variables of `/debug/vars`, under upstream etcd's names: Go's standard ones, the open file limit and the raft
 * status.
 */
export async function debugVars({ id, raft }: Pick<Member, "id" | "raft">): Promise<Record<string, unknown>> {
  const { rss, heapTotal, heapUsed } = process.memoryUsage();
  return {
    cmdline: process.argv,
    file_descriptor_limit: (await readProcessStats()).openDescriptorsMax,
    memstats: { Alloc: heapUsed, HeapAlloc: heapUsed, HeapSys: heapTotal, Sys: rss },
    "raft.status": {
      id: formatHexId(id),
      term: raft.term,
      commit: raft.committedIndex,
      lead: formatHexId(raft.leader),
      raftState: raft.isLeader ? "StateLeader" : "StateFollower",
      applied: raft.appliedIndex,
    },
  };
}
