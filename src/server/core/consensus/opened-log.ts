import type { PersistedState } from "../../../raft/index.ts";
import type { SnapshotFiles, Wal } from "../../../store/wal/index.ts";
import type { MemberIdentity } from "../options/member-deps.ts";

/** A member's log as found at the start. */
export interface OpenedLog {
  readonly identity: MemberIdentity;
  readonly wal: Wal;
  readonly files: SnapshotFiles;
  /** The initial state of the consensus core. */
  readonly persisted: PersistedState;
}
