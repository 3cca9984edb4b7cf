// Implements ETCD_ON_K8S for a pod that starts with an empty volume while the others run: it was added by scaling, or
// lost its volume.

import type { UnaryCaller } from "../../client/light/index.ts";
import { includesUrl } from "../../platform/address/index.ts";
import type { Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";

const { MemberAdd, MemberList, MemberRemove } = services["etcdserverpb.Cluster"];
const { MemberAddRequest, MemberListRequest, MemberRemoveRequest } = etcdserverpb;

/** Timeout per request. A cluster that does not respond in time is assumed to be bootstrapping. */
const responseMs = 5_000;

type OwnPlace = Pick<Settings, "name" | "initialAdvertisePeerUrls">;

/**
 * Adds this member to a running cluster. Returns the value for --initial-cluster, or undefined if this member is one of
 * the initial members, as in a new cluster.
 * @throws {ClientError} if the cluster rejects, as when too few members run
 */
export async function joinCluster(
  caller: Pick<UnaryCaller, "unary">,
  { name, initialAdvertisePeerUrls }: OwnPlace,
  logger: Pick<Logger, "warn">,
): Promise<string | undefined> {
  const options = { timeoutMs: responseMs };
  const peerUrls = initialAdvertisePeerUrls.map(({ href }) => href);
  const listed = await caller
    .unary(MemberList, MemberListRequest.create({ linearizable: true }), options)
    .catch((error: unknown) => {
      logger.warn("cannot list the members; starting as a member of a new cluster", { error: String(error) });
      return undefined;
    });
  if (listed === undefined) return undefined;
  const isSame = (member: etcdserverpb.Member): boolean =>
    member.name === name || member.peerUrls.some((url) => includesUrl(peerUrls, url));
  const before = listed.members.find(isSame);
  if (before !== undefined && before.clientUrls.length === 0) {
    // The member has never run. An empty name means that it was added, and the start that followed was interrupted.
    return before.name === "" ? describe(listed.members, { name, id: before.id }) : undefined;
  }
  if (before !== undefined) {
    await caller.unary(MemberRemove, MemberRemoveRequest.create({ id: before.id }), options);
  }
  const request = MemberAddRequest.create({ peerUrls });
  const { member, members } = await caller.unary(MemberAdd, request, options);
  return describe(members, { name, id: member!.id });
}

function describe(
  members: readonly etcdserverpb.Member[],
  own: { readonly name: string; readonly id: bigint },
): string {
  const pairs = members.flatMap(({ id, name, peerUrls }) =>
    peerUrls.map((url) => `${id === own.id ? own.name : name}=${url}`),
  );
  return pairs.join(",");
}
