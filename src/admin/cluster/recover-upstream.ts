// Adds upstream etcd members back after a recovery. At first the recovered cluster has only appliances, so its version
// may have to be downgraded before they can join.
import { etcdVersion } from "../../platform/config/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { pollUntil } from "../poll.ts";
import { addMemberStep } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import type { Step } from "./steps.ts";
import { parseMinor } from "./versions.ts";

const { Downgrade } = services["etcdserverpb.Maintenance"];
const { DowngradeAction, DowngradeRequest } = etcdserverpb;

export interface UpstreamMember {
  readonly name: string;
  readonly address: string;
  readonly peerUrls: readonly string[];
  /** The etcd version, such as `3.5.35`. */
  readonly version: string;
}

interface RejoinOptions {
  readonly timeoutMs: number;
  readonly members: readonly UpstreamMember[];
  /** The members that the cluster has before these steps run, each in the form `m1=http://10.0.0.1:2380`. */
  readonly present: readonly string[];
}

export function rejoinUpstreamSteps(access: ClusterAccess, { members, present, timeoutMs }: RejoinOptions): Step[] {
  if (members.length === 0) return [];
  const lowest = Math.min(...members.map(({ version }) => parseMinor(version)));
  const isOlder = lowest < parseMinor(etcdVersion);
  const cluster = [...present];
  return [
    ...(isOlder ? [downgradeStep(access, lowest, timeoutMs)] : []),
    ...members.map(({ address, name, peerUrls }) => {
      cluster.push(...peerUrls.map((peerUrl) => `${name}=${peerUrl}`));
      const advice = [
        `now stop etcd on ${name}, and move its data away; then start it with`,
        `ETCD_INITIAL_CLUSTER_STATE=existing ETCD_INITIAL_CLUSTER=${cluster.join(",")}`,
      ];
      return addMemberStep(access, { name, address, peerUrl: peerUrls[0]!, advice }, timeoutMs);
    }),
  ];
}

/** Downgrades the cluster one minor version at a time. */
function downgradeStep(access: ClusterAccess, wanted: number, timeoutMs: number): Step {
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
    run: () => pollUntil({ what: `the cluster to have version 3.${wanted}`, timeoutMs, poll }),
  };
}
