// The guided commands, each with the evidence that it requires. All functions change nothing, and throw `AdminError`.

import type { ClusterAccess } from "./cluster-access.ts";
import { observeCluster } from "./observe-cluster.ts";
import type { LocalOptions } from "./options.ts";
import { prepareTask } from "./prepare-task.ts";
import { planRemoval, type RemoveOptions } from "./remove.ts";
import type { Task } from "./steps.ts";

export async function prepareRemoval(access: ClusterAccess, options: RemoveOptions & LocalOptions): Promise<Task> {
  const seen = await observeCluster(access, options, { members: "quorum", facts: ["own", "alive", "ca", "proxies"] });
  return prepareTask(planRemoval(seen, options), access, options);
}
