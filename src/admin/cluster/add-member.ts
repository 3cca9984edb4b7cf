// Adds a member as a learner, and promotes it once it has caught up. Each step is idempotent.

import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import { includesUrl } from "../../platform/address/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { pollUntil } from "../poll.ts";
import { system } from "../system.ts";
import type { ClusterAccess } from "./cluster-access.ts";

const { MemberAdd, MemberPromote, MemberRemove, MemberUpdate } = services["etcdserverpb.Cluster"];

/** Matches the errors that occur while the learner starts or catches up, or the cluster is briefly unavailable. */
const retryableError =
  /in sync with leader|unhealthy cluster|not enough started|timed out|no leader|leader changed|stopped|connect|deadline|transport|EOF/i;

/** @returns the member ID, whether the member is new or was already added */
export async function addLearner(access: ClusterAccess, peerUrl: string): Promise<bigint> {
  const listed = await findByPeerUrl(access, peerUrl);
  if (listed !== undefined) return listed.id;
  const request = etcdserverpb.MemberAddRequest.create({ peerUrls: [peerUrl], isLearner: true });
  try {
    const { member } = await access.change(MemberAdd, request);
    return member!.id;
  } catch (error) {
    // The response to the first attempt may have been lost.
    const added = await findByPeerUrl(access, peerUrl);
    if (added !== undefined) return added.id;
    throw error;
  }
}

/** @throws {AdminError} if the member is still in the cluster afterwards */
export async function removeMember(access: ClusterAccess, { id }: MemberReport): Promise<void> {
  try {
    await access.change(MemberRemove, etcdserverpb.MemberRemoveRequest.create({ id }));
  } catch (error) {
    // The response to the first attempt may have been lost, for example because it went to the removed member.
    if ((await access.members()).some((member) => member.id === id)) throw error;
  }
}

export async function findByPeerUrl(access: ClusterAccess, peerUrl: string): Promise<MemberReport | undefined> {
  return (await access.members()).find(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
}

/** Updates the member's peer URLs in the cluster. @throws {AdminError} */
export async function recordPeerUrls(
  access: ClusterAccess,
  { id }: Pick<MemberReport, "id">,
  peerUrls: readonly string[],
): Promise<void> {
  const request = etcdserverpb.MemberUpdateRequest.create({ id, peerUrls });
  await access.change(MemberUpdate, request);
}

/** A running member responds to status requests before the cluster lists its name and client URLs. */
export function hasStarted({ clientUrls, status }: MemberReport): boolean {
  return clientUrls.length > 0 || status !== undefined;
}

interface PromotionOptions {
  readonly timeoutMs: number;
  /** Runs before the promotion, so a command that is interrupted in it still finds a learner, and runs it again. */
  onStarted?(): Promise<void>;
}

/** Waits until the learner has started and caught up, then promotes it. @throws {AdminError} */
export async function promoteLearner(access: ClusterAccess, id: bigint, options: PromotionOptions): Promise<undefined> {
  const { timeoutMs } = options;
  const deadlineMs = system().monotonicMs() + timeoutMs;
  // A learner can catch up before it is listed as started. If it were promoted that early, a repeated command would
  // mistake the voter for a new member and set its data aside.
  await pollUntil({
    what: "the new member to start",
    timeoutMs,
    async poll() {
      const member = (await access.members()).find((listed) => listed.id === id);
      if (member === undefined || member.clientUrls.length > 0) return true;
      throw new Error(`it has not joined at ${member.peerUrls.join(", ")}; see systemctl status etcd on its machine`);
    },
  });
  await options.onStarted?.();
  const request = etcdserverpb.MemberPromoteRequest.create({ id });
  await pollUntil({
    what: "the new member to catch up",
    timeoutMs: Math.max(0, deadlineMs - system().monotonicMs()),
    async poll() {
      try {
        await access.call(MemberPromote, request);
        recordChange(`member ${id.toString(16)} votes`);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        const text = formatUpstreamError(error);
        if (retryableError.test(text)) throw error;
        if (!/can only promote a learner/.test(text)) throw new AdminError(text, { cause: error });
      }
      return true;
    },
  });
}

/** Removes a learner that never started. One that has started is harmless and is kept for the next run. */
export async function removeUnstarted(
  access: ClusterAccess,
  peerUrl: string,
  name: string,
): Promise<string | undefined> {
  const member = await findByPeerUrl(access, peerUrl);
  if (member === undefined || !member.isLearner || hasStarted(member)) return undefined;
  await removeMember(access, member);
  return `${name} never started, and was removed from the cluster`;
}
