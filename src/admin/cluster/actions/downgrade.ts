import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { pollUntil } from "../../poll.ts";
import type { Step } from "../steps.ts";
import { parseMinor } from "../versions.ts";
import type { Context } from "./context.ts";

const { Downgrade } = services["etcdserverpb.Maintenance"];
const { DowngradeAction, DowngradeRequest } = etcdserverpb;

/** Downgrades the cluster one minor version at a time. */
export interface DowngradeCluster {
  readonly kind: "downgrade-cluster";
  readonly minor: number;
}

export function downgradeClusterStep({ minor: wanted }: DowngradeCluster, { access, options }: Context): Step {
  const poll = async () => {
    const members = await access.members();
    const { endpoint, status } = members.find((member) => member.status !== undefined)!;
    const current = parseMinor(await access.clusterVersion(endpoint!));
    const { enabled = false, targetVersion = "" } = status!.downgradeInfo ?? {};
    const isLowering = enabled && parseMinor(targetVersion) < current;
    if (current > wanted && !isLowering) {
      const version = `3.${current - 1}`;
      const request = DowngradeRequest.create({ action: DowngradeAction.ENABLE, version });
      await access.change(Downgrade, request);
    }
    // Without a downgrade or a member of that version, the cluster version is about to rise to that of the appliances.
    const isHeld = enabled || members.some((one) => parseMinor(one.status?.version ?? "") === wanted);
    return current === wanted && isHeld ? `the cluster has version 3.${wanted}` : undefined;
  };
  return {
    text: `downgrade the cluster to 3.${wanted}, for upstream etcd`,
    run: () => pollUntil({ what: `the cluster to have version 3.${wanted}`, timeoutMs: options.waitMs, poll }),
  };
}
