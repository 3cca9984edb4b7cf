// The members of a cluster as one of them last knew them, in a file beside its data directory, which outlives the data.
// A cluster of one has no such file.
//
//   # initial-cluster-token "etcd-cluster"    the member's setting, as JSON; absent in files of earlier releases
//   # members [{"id":"8e9e05c52164694d",...}] all members, as JSON; absent in files of earlier releases
//   http://10.0.0.2:2380                      one line for each peer URL of the other members
import { type ClusterMember, formatHexId, parseHexId } from "../../../platform/base/index.ts";
import { openTrusted } from "../../../platform/host/index.ts";

const membersPrefix = "# members ";

export function peersFilePath(dataDir: string): string {
  return `${dataDir.replace(/\/+$/, "")}.peers`;
}

export function formatMembersLine(members: readonly ClusterMember[]): string {
  const listed = members.map(({ id, name, peerUrls, clientUrls, isLearner }) => {
    return { id: formatHexId(id), name, peerUrls, clientUrls, isLearner };
  });
  return membersPrefix + JSON.stringify(listed);
}

/** Undefined if the file is missing, unreadable or damaged, or is from an earlier release. */
export async function readRecordedMembers(dataDir: string): Promise<readonly ClusterMember[] | undefined> {
  try {
    const file = await openTrusted(peersFilePath(dataDir));
    const lines = (await file.readFile("utf8").finally(() => file.close())).split("\n");
    const json = lines.find((line) => line.startsWith(membersPrefix))?.slice(membersPrefix.length) ?? "";
    const listed = JSON.parse(json) as (Omit<ClusterMember, "id"> & { readonly id: string })[];
    return listed.map(({ id, name, peerUrls, clientUrls, isLearner }) => {
      return { id: parseHexId(id) ?? 0n, name, peerUrls: [...peerUrls], clientUrls: [...clientUrls], isLearner };
    });
  } catch {
    return undefined;
  }
}
