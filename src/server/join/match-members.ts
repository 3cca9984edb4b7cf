import { isSameUrlList } from "../../platform/address/index.ts";
import { errorMessage, formatHexId, type ListedMember } from "../../platform/base/index.ts";
import type { ClusterMember } from "../../store/membership/index.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import type { AddressBook } from "./same-urls.ts";

/**
 * Matches each listed member with one of the running cluster, by peer URLs: first those written identically, then the
 * rest by the addresses of their hosts (etcd: ValidateClusterAndAssignIDs).
 * @throws {BootstrapError} if a member of either side is left over.
 */
export async function matchMembers(
  listed: readonly ListedMember[],
  existing: readonly ClusterMember[],
  addresses: AddressBook,
): Promise<ReadonlyMap<string, ClusterMember>> {
  if (listed.length !== existing.length) {
    throw mismatch(
      `member count is unequal: --initial-cluster has ${listed.length}, the cluster has ${existing.length} (${existing.map(formatMember).join("; ")}); it must list every one, each under a unique name`,
    );
  }
  const matched = new Map<string, ClusterMember>();
  const left: ClusterMember[] = [];
  for (const member of existing) {
    const match = listed.find(({ name, peerUrls }) => !matched.has(name) && isSameUrlList(peerUrls, member.peerUrls));
    if (match === undefined) left.push(member);
    else matched.set(match.name, member);
  }
  for (const member of left) {
    const candidates = listed.filter(({ name }) => !matched.has(name));
    matched.set(await findMatch(member, candidates, addresses), member);
  }
  return matched;
}

async function findMatch(
  member: ClusterMember,
  candidates: readonly ListedMember[],
  addresses: AddressBook,
): Promise<string> {
  let resolverError = "";
  for (const { name, peerUrls } of candidates) {
    try {
      if (await addresses.areSame(member.peerUrls, peerUrls)) return name;
    } catch (error) {
      resolverError = `, last resolver error: ${errorMessage(error)}`;
    }
  }
  throw mismatch(
    `PeerURLs: no match found for existing member (${formatMember(member)})${resolverError}; --initial-cluster must list every member of the cluster with its peer URLs`,
  );
}

function formatMember({ id, peerUrls }: ClusterMember): string {
  return `${formatHexId(id)}, [${peerUrls.join(" ")}]`;
}

function mismatch(reason: string): Error {
  return new BootstrapError(`Cannot join the cluster: ${reason}`);
}
