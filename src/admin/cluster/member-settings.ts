// The settings that a member starts with after it was added. `etcdctl member add` and the console's page share this
// file, so it imports nothing.

interface NamedMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/**
 * @param added - the new member
 * @param members - all members in the cluster's order, including `added` itself
 */
export function listMemberSettings(added: NamedMember, members: readonly NamedMember[]): [string, string][] {
  const cluster = members.flatMap(({ name, peerUrls }) => peerUrls.map((url) => `${name}=${url}`));
  return [
    ["ETCD_NAME", added.name],
    ["ETCD_INITIAL_CLUSTER", cluster.join(",")],
    ["ETCD_INITIAL_ADVERTISE_PEER_URLS", added.peerUrls.join(",")],
    ["ETCD_INITIAL_CLUSTER_STATE", "existing"],
  ];
}
