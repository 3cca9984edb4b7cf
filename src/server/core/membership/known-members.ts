// Which members a stopped member knows, from whatever can be read of its data.
import { formatHexId } from "../../../platform/base/index.ts";
import { type Entry, EntryType } from "../../../raft/index.ts";
import { type ClusterMember, decodeConfChange } from "../../../store/membership/index.ts";
import { raftpb } from "../../../wire/protobuf/index.ts";

/** See `DataPosition.voters`. */
export function formatVoters(members: readonly ClusterMember[]): string {
  return members
    .flatMap(({ id, isLearner }) => (isLearner ? [] : formatHexId(id)))
    .sort()
    .join();
}

/**
 * Applies the membership changes among the entries. It cannot tell which of them the cluster rejects, so a repair
 * relies on the result only if the other members have the same.
 */
export function applyChanges(
  listed: readonly ClusterMember[],
  { entries, commit }: { readonly entries: readonly Entry[]; readonly commit: number },
): { readonly members: readonly ClusterMember[]; readonly isChanging: boolean } {
  const members = new Map(listed.map((member) => [member.id, member]));
  let isChanging = false;
  for (const { type, index, data } of entries) {
    isChanging ||= type !== EntryType.normal && index > commit;
    if (type !== EntryType.confChange) continue;
    const change = decodeConfChange(raftpb.ConfChange.decode(data));
    if (change.kind === "add") members.set(change.member.id, members.get(change.member.id) ?? change.member);
    const member = change.kind === "add" || index > commit ? undefined : members.get(change.id);
    if (member === undefined) continue;
    if (change.kind === "remove") members.delete(member.id);
    else
      members.set(member.id, {
        ...member,
        ...(change.kind === "update" ? { peerUrls: change.peerUrls } : { isLearner: false }),
      });
  }
  return { members: [...members.values()], isChanging };
}
