import type { Clock, Logger } from "../../../platform/base/index.ts";
import type { ConfState, RaftNode } from "../../../raft/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { SnapshotFiles, Wal } from "../../../store/wal/index.ts";
import { isNoSpace } from "../consensus/full-disk.ts";

interface RaftSnapshotsDeps {
  readonly raft: Pick<
    RaftNode,
    "compact" | "firstIndex" | "indexBefore" | "logBytes" | "recordSnapshot" | "replicatedIndex" | "termOf"
  >;
  readonly wal: Pick<Wal, "append" | "hardState" | "purge" | "saveSnapshot">;
  readonly files: Pick<SnapshotFiles, "purge" | "save">;
  readonly state: { readonly backend: Pick<Backend, "commit"> };
  readonly clock: Clock;
  readonly logger: Logger;
  /** The content of a snapshot besides the key space: the membership as etcd's v2 tree. */
  v2State(): Buffer;
  /** Whether a member is catching up from a snapshot, and still needs the entries that follow it. */
  holdsLog(): boolean;
  /** State may be damaged, or the disk fails: the member must stop. */
  failed(error: unknown): void;
}

interface RaftSnapshotsOptions {
  /** `--snapshot-count`: entries applied between two snapshots. */
  readonly snapshotEntries: number;
  /** `--snapshot-catchup-entries`: entries kept in memory after a snapshot. */
  readonly catchUpEntries: number;
  /** See `MemberOptions`. Twice as much is kept while a member that receives a snapshot needs the entries after it. */
  readonly logBytesMax: number;
  readonly hasSpareMemory?: () => boolean;
  /** `--max-snapshots` and `--max-wals`: files kept; 0 keeps all. */
  readonly snapshotsKept: number;
  readonly walsKept: number;
  readonly lastSnapshotIndex: number;
}

/** The last applied entry. */
export interface AppliedPosition {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/** Minimum number of entries that a single member keeps in memory. */
const aloneEntries = 1_000;
/**
 * Share of `logBytesMax` that stays in memory although all members have it, so that a member that joins a young cluster
 * needs no snapshot. Entries are dropped in steps of the same size.
 */
const tailShare = 1 / 128;
/** A larger log is dropped once a member has caught up. In a quiet cluster, the next step may be days away. */
const backlogBytesMin = 16 << 20;
/** A snapshot is also due after entries of this size, which bounds the time and the memory of a start. */
const snapshotBytes = 32 << 20;
/** With spare memory, the log may grow to this multiple of `logBytesMax`. A snapshot would send all data again. */
const spareLog = { factor: 4, bytesMax: 256 << 20 };

const noData = Buffer.alloc(0);

/**
 * Compacts the raft log. Periodically the backend is synced up to an index; then a snapshot file and a WAL snapshot
 * record record that index, much older entries are dropped from memory, and files with only such entries are removed.
 * Entries are dropped earlier if all members have them, or if they take too many bytes: members that need them then
 * receive the current state instead.
 *
 * The order matters: the backend must be durable before anything refers to that index.
 */
export class RaftSnapshots {
  readonly #deps: RaftSnapshotsDeps;
  readonly #options: RaftSnapshotsOptions;
  #lastIndex: number;
  #running: Promise<void> | undefined;
  #isCutDue = false;
  #isRequested = false;
  /** Size of the entries in memory at the last snapshot, minus those dropped since then. */
  #bytesAtSnapshot = 0;
  /** The smallest size of the in-memory log since the entries that all members have were last dropped. */
  #bytesAtTrim = 0;
  /** The last entry that would then have been dropped if no member lagged. */
  #backlogIndex = 0;
  /** Measured at each such step, as it takes system calls. */
  #hasSpareMemory = false;

  constructor(deps: RaftSnapshotsDeps, options: RaftSnapshotsOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#lastIndex = options.lastSnapshotIndex;
  }

  /** Call this when entries were applied; starts a snapshot if one is due. */
  applied(position: AppliedPosition): void {
    this.#trim(position);
    if (this.#isCutDue) this.#forget(position, position.index);
    if (!this.#isDue(position) || this.#running !== undefined) return;
    const isCut = this.#isCutDue;
    // A snapshot that is due only by size keeps the entries in memory, as a follower may lag by more than that.
    const keepsLog = !isCut && position.index - this.#lastIndex <= this.#options.snapshotEntries;
    this.#isCutDue = false;
    this.#isRequested = false;
    const before = this.#lastIndex;
    this.#lastIndex = position.index;
    this.#bytesAtSnapshot = this.#deps.raft.logBytes;
    this.#running = this.#save(position, { keepsLog })
      .catch((error: unknown) => {
        if (!isNoSpace(error)) {
          this.#deps.failed(error);
          return;
        }
        // The snapshot is not urgent: it is due again when entries are applied, which also needs disk space.
        this.#lastIndex = before;
        this.#isCutDue ||= isCut;
        this.#deps.logger.warn("failed to save snapshot: the disk is full", { error: String(error) });
      })
      .finally(() => {
        this.#running = undefined;
      });
  }

  /**
   * Forces a snapshot that drops all entries applied so far. They are then neither sent to other members nor replayed
   * after a restart, and members that need them receive a snapshot. Call this while the last such entry is being
   * applied, before `applied`.
   */
  cut(): void {
    this.#isCutDue = true;
  }

  /** Forces a snapshot. Snapshots start only in `applied`, so `writeEntry` must get a new entry applied. */
  async take(writeEntry: () => Promise<unknown>): Promise<void> {
    this.#isRequested = true;
    while (this.#isRequested) {
      await this.#running;
      await writeEntry();
    }
    await this.#running;
  }

  /** The state is now a leader's snapshot, and the log begins after it. */
  replaced(index: number): void {
    this.#lastIndex = index;
    this.#bytesAtSnapshot = 0;
  }

  /** Resolves when no snapshot is in progress. */
  async settled(): Promise<void> {
    await this.#running;
  }

  /** A start reads all entries after the last snapshot into memory, so their size counts as well as their number. */
  #isDue({ index }: AppliedPosition): boolean {
    const { snapshotEntries, logBytesMax } = this.#options;
    const isLarge = this.#deps.raft.logBytes - this.#bytesAtSnapshot > Math.min(logBytesMax, snapshotBytes);
    return this.#isCutDue || this.#isRequested || index - this.#lastIndex > (isLarge ? 0 : snapshotEntries);
  }

  /** Keeps the entries in memory within their limits. A member that joins later receives the state as a snapshot. */
  #trim(position: AppliedPosition): void {
    const { raft, holdsLog } = this.#deps;
    const { logBytesMax, hasSpareMemory } = this.#options;
    const alone = isAlone(position.confState);
    if (alone && position.index - raft.firstIndex >= 2 * aloneEntries) {
      this.#forget(position, position.index - aloneEntries);
    }
    const tailBytes = logBytesMax * tailShare;
    this.#bytesAtTrim = Math.min(this.#bytesAtTrim, raft.logBytes);
    const unneeded = alone ? position.index : Math.min(position.index, raft.replicatedIndex);
    const isCaughtUp = raft.logBytes > backlogBytesMin && unneeded >= this.#backlogIndex;
    if (isCaughtUp || raft.logBytes > this.#bytesAtTrim + tailBytes) {
      this.#backlogIndex = raft.indexBefore(tailBytes);
      this.#forget(position, Math.min(unneeded, this.#backlogIndex));
      this.#bytesAtTrim = raft.logBytes;
      this.#hasSpareMemory = raft.logBytes > logBytesMax / 2 && hasSpareMemory?.() === true;
    }
    if (this.#hasSpareMemory && raft.logBytes <= Math.min(spareLog.factor * logBytesMax, spareLog.bytesMax)) return;
    if (raft.logBytes > (holdsLog() ? 2 : 1) * logBytesMax) this.#forget(position, raft.indexBefore(logBytesMax / 2));
  }

  /** Drops applied entries up to `upTo` from memory; false if there are none. */
  #forget({ index, term, confState }: AppliedPosition, upTo: number): boolean {
    const { raft } = this.#deps;
    const last = Math.min(upTo, index);
    if (last < raft.firstIndex) return false;
    raft.recordSnapshot({ data: noData, metadata: { index, term, confState } });
    const bytes = raft.logBytes;
    raft.compact(last);
    this.#bytesAtSnapshot -= bytes - raft.logBytes;
    return true;
  }

  async #save(position: AppliedPosition, { keepsLog }: { readonly keepsLog: boolean }): Promise<void> {
    const { index, term, confState } = position;
    const { wal, files, state, logger } = this.#deps;
    const data = this.#deps.v2State();
    logger.info("triggering snapshot", { "local-member-applied-index": index });
    await state.backend.commit({ sync: true });
    const snapshot = { data, metadata: { index, term, confState } };
    await files.save(snapshot);
    // A snapshot record is only valid up to the commit index in the WAL, which may be behind the applied index.
    const { hardState } = wal;
    if (hardState.commit < index) await wal.append({ entries: [], hardState: { ...hardState, commit: index } });
    await wal.saveSnapshot({ index, term, confState });
    logger.info("saved snapshot", { "snapshot-index": index });
    if (!keepsLog) this.#compact(position);
    await files.purge(this.#options.snapshotsKept);
    await wal.purge({ index, keepMin: this.#options.walsKept });
  }

  #compact(position: AppliedPosition): void {
    const { raft, logger, holdsLog } = this.#deps;
    // A leader's snapshot has replaced the log meanwhile.
    if (raft.termOf(position.index) !== position.term) return;
    if (holdsLog()) {
      logger.info("skip compaction since there is an inflight snapshot");
      return;
    }
    const compactIndex = position.index - this.#options.catchUpEntries;
    if (!this.#forget(position, compactIndex)) return;
    logger.info("compacted Raft logs", { "compact-index": compactIndex });
  }
}

/** There is no other member that could need old entries. */
function isAlone({ voters, learners, votersOutgoing }: ConfState): boolean {
  return voters.length === 1 && learners.length === 0 && votersOutgoing.length === 0;
}
