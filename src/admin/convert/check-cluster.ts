// The checks of a conversion that query the cluster, before and after it.

import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { compareData } from "../cluster/actions/restart-member.ts";
import { type ClusterAccess, initialCheckMs } from "../cluster/cluster-access.ts";
import type { readDataIds } from "../cluster/local-member.ts";
import { quorumLossNotes } from "../cluster/restart.ts";
import { AdminError } from "../error.ts";
import type { MemberReport } from "../observe/member-report.ts";

const { UserList } = services["etcdserverpb.Auth"];

export interface ConvertedMember {
  readonly access: ClusterAccess;
  readonly settings: Settings;
  /** The IDs in the WAL. */
  readonly ids: Awaited<ReturnType<typeof readDataIds>>;
  readonly waitMs: number;
}

/**
 * Checks that the cluster can spare the member, and that the result can be verified.
 * @returns notes for the plan, and the member's endpoint
 */
export async function checkCluster(context: ConvertedMember): Promise<{ notes: string[]; endpoint: string }> {
  const { access } = context;
  await access.call(UserList, UserList.request.create()).catch((error: unknown) => {
    if (!(error instanceof ClientError)) throw error;
    if (error.isTransient) return;
    throw new AdminError(
      `${formatUpstreamError(error)}: pass --user root, or its --cert with --key, --cacert and --endpoints`,
    );
  });
  const members = await access.waitUntilHealthy(initialCheckMs);
  const own = findOwn(members, context);
  if (/^3\.[0-3]\./.test(own.status!.version)) throw new AdminError("upgrade the cluster to upstream's 3.4 first");
  const others = members.filter((member) => member !== own);
  const programs = await Promise.all(others.map((member) => access.getProcessInfo(member).catch(() => undefined)));
  const isLast = programs.every((program) => program?.isAppliance);
  const rise = "this is the last upstream member, so the cluster version rises to 3.7";
  const notes = [...quorumLossNotes(members), ...(isLast && !own.status!.version.startsWith("3.7.") ? [rise] : [])];
  return { notes, endpoint: own.endpoint! };
}

export function findOwn(members: readonly MemberReport[], { ids, settings }: ConvertedMember): MemberReport {
  const own = members.find(({ id }) => id.toString(16) === ids?.memberId);
  if (own !== undefined) return own;
  throw new AdminError(
    `the cluster does not list the member in ${settings.dataDir}, ${ids?.memberId ?? "whose WAL is unreadable"}`,
  );
}

/** @param imported - The revision of the imported data. */
export async function verifyMember(context: ConvertedMember, imported: number): Promise<string> {
  const { access, ids, waitMs } = context;
  const isOtherAndDown = ({ id, status }: MemberReport): boolean => id.toString(16) !== ids?.memberId && !status;
  const members = await access.waitUntilHealthy(waitMs, isOtherAndDown);
  const own = findOwn(members, context);
  const { clusterId, revision } = own.status!.header!;
  const { isAppliance, release } = await access.getProcessInfo(own);
  if (!isAppliance) throw new AdminError(`${own.shown} still runs upstream etcd`);
  if (clusterId.toString(16) !== ids!.clusterId || revision < imported) {
    throw new AdminError(`${own.shown} serves other data: revision ${revision} of cluster ${clusterId.toString(16)}`);
  }
  const other = members.find((member) => member !== own && !member.isLearner && member.status);
  const same = other && (await compareData([own, other], { access, timeoutMs: waitMs }));
  return `release ${release} runs as member ${ids!.memberId}; ${same ?? `its revision is ${revision}`}`;
}
