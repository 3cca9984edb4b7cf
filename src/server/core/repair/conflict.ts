// A member whose committed entries conflict with the leader's log may have the only copy of some writes, and only an
// operator can choose between the two histories. Until then, `member/CONFLICT` keeps the member out of raft, because a
// snapshot from the leader does not always show the conflict, and would then replace its data.
import { type Disk, jsonMarker, MarkerFile } from "../../../platform/base/index.ts";
import type { MemberDirs } from "../options/member-deps.ts";
import type { DataFault } from "./data-fault.ts";
import { conflictPath, type DataStatus, formatRemedy } from "./describe-decision.ts";

type Conflict = Pick<DataFault, "cause" | "peers">;

interface ConflictPlace {
  readonly disk: Disk;
  readonly dirs: MemberDirs;
}

export function conflictMarker({ disk, dirs }: ConflictPlace): MarkerFile<Conflict> {
  const format = jsonMarker<Conflict>(({ cause, peers }) => typeof cause === "string" && Array.isArray(peers));
  return new MarkerFile(disk, conflictPath(dirs), format);
}

/** Returns the status of a member that has recorded a conflict, or else undefined. */
export async function findConflict(place: ConflictPlace & { readonly name: string }): Promise<DataStatus | undefined> {
  const found = await conflictMarker(place).read();
  if (found === undefined) return undefined;
  const { cause, peers } = found === "damaged" ? { cause: "its log conflicts with the leader's", peers: [] } : found;
  return {
    state: "diverged",
    detail: `${cause}; the other members were probably reverted to older copies, such as disk snapshots`,
    remedy: formatRemedy({ kind: "choose-history" }, { ...place, others: peers }),
  };
}
