import type { PersistedState } from "../../../raft/index.ts";
import type { SnapshotFiles, Wal } from "../../../store/wal/index.ts";
import type { MemberIdentity } from "../options/member-deps.ts";

/** A member's WAL and snapshot files as found at startup. */
export interface OpenedLog {
  readonly identity: MemberIdentity;
  readonly wal: Wal;
  readonly files: SnapshotFiles;
  /** The initial state of the raft node. */
  readonly persisted: PersistedState;
}
