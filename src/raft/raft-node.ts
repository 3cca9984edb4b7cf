import { assert } from "../platform/base/index.ts";
import { hup } from "./campaign.ts";
import { asConfChangeV2, leavesJoint } from "./conf-change.ts";
import { Core } from "./core.ts";
import { forwardTransfer, judgeSnapshot } from "./follower.ts";
import { followerUnreachable, snapshotSent, tickLeader, transferLeadership } from "./leader.ts";
import { isVoter, membershipFrom, toConfState } from "./membership.ts";
import { type RaftOptions, settingsFrom } from "./options.ts";
import { type PersistedState, restoreLog } from "./persisted-state.ts";
import { maybeLeaveJoint, normal, type ProposeResult, proposeHere } from "./proposals.ts";
import { readIndexFor, requestRead } from "./reads.ts";
import { type Ready, ReadyBuilder } from "./ready.ts";
import { applyConfChange } from "./reconfigure.ts";
import { maybeCommit } from "./replication.ts";
import { type RaftStatus, statusOf } from "./status.ts";
import { step } from "./step.ts";
import type { HistoryVerdict, TermMark } from "./term-marks.ts";
import {
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
  type Entry,
  EntryType,
  emptyData,
  MessageType,
  noMember,
  type ReceivedMessage,
  type Role,
  type Snapshot,
} from "./types.ts";

export type ReadIndexResult =
  /** A read state with this context follows, unless leadership is lost first. */
  | "queued"
  /** Sent to the leader. The request or its response may be lost: the reader needs its own timeout. */
  | "forwarded"
  /** No leader is known, or too many reads are waiting. */
  | "dropped";

/**
 * The raft state machine of one member. It is synchronous, and has no IO, clock or randomness of its own.
 *
 * The caller passes in any number of inputs (`tick`, `step`, `propose` and others), and then calls `ready()` as long as
 * `hasReady()` is true. `Ready` describes what the caller must write, send and apply.
 */
export class RaftNode {
  readonly #core: Core;
  readonly #readies: ReadyBuilder;

  /**
   * @throws {RangeError} If an option is out of its range.
   * @throws {RaftError} `corruptState` if the parts of `from` contradict one another.
   */
  constructor(options: RaftOptions, from: PersistedState) {
    const settings = settingsFrom(options);
    this.#core = new Core(settings, {
      log: restoreLog(settings, from),
      hardState: from.hardState,
      membership: membershipFrom(from.confState),
    });
    this.#core.snapshot = from.snapshot;
    this.#readies = new ReadyBuilder(this.#core, from.hardState);
  }

  get id(): bigint {
    return this.#core.id;
  }

  get role(): Role {
    return this.#core.role.kind;
  }

  get term(): number {
    return this.#core.term;
  }

  /** The leader of this term, or 0n if it is not known. */
  get leader(): bigint {
    return this.#core.leader;
  }

  /** Whether this member knows a leader that accepts proposals. */
  get canPropose(): boolean {
    const { role } = this.#core;
    if (role.kind === "leader") return role.transferee === noMember;
    return role.kind === "follower" && role.leader !== noMember;
  }

  /** Last index known to be stored by a quorum. */
  get committedIndex(): number {
    return this.#core.log.committed;
  }

  /** Whether a quorum of other members has committed entries that are not on this member's disk yet. */
  get isOvertaken(): boolean {
    return this.#core.log.committed > this.#core.log.durable;
  }

  /** Whether this member leads, and knows that the given one has stored every committed entry. */
  hasCommittedEntries(id: bigint): boolean {
    const { role, log } = this.#core;
    return role.kind === "leader" && (role.progress.get(id)?.match ?? 0) >= log.committed;
  }

  /** The data size of the entries that are not on this member's disk yet. The cost is linear in their number. */
  get unwrittenBytes(): number {
    return this.#core.log.unstable().reduce((sum, { data }) => sum + data.length, 0);
  }

  /** Last index reported by `applied`. */
  get appliedIndex(): number {
    return this.#core.log.applied;
  }

  /**
   * Some followers have not been sent the commit index yet and do not wait for it. They learn it with the next append,
   * heartbeat, or `sendCommit`.
   */
  get owesCommit(): boolean {
    const { role } = this.#core;
    return role.kind === "leader" && role.commitOwed;
  }

  get firstIndex(): number {
    return this.#core.log.firstIndex;
  }

  get lastIndex(): number {
    return this.#core.log.lastIndex;
  }

  /** Size of the entries in memory. */
  get logBytes(): number {
    return this.#core.log.bytes;
  }

  /**
   * All members, learners included, had stored the log up to this index at the last heartbeat; 0 if that is unknown. It
   * decreases when a member is added or a leader is new. A hint for `compact`; safety does not depend on it.
   */
  get replicatedIndex(): number {
    return this.#core.replicatedIndex;
  }

  /** The lowest index after which the entries take at most this many bytes: with `compact`, a way to bound the log. */
  indexBefore(bytesMax: number): number {
    return this.#core.log.indexBefore(bytesMax);
  }

  /** Advances the clock by one tick: elections, heartbeats, check-quorum. */
  tick(): void {
    const core = this.#core;
    this.#readies.flushCommit();
    if (core.role.kind === "leader") {
      tickLeader(core, core.role);
      return;
    }
    core.electionElapsed++;
    if (core.electionElapsed < core.electionTimeoutTicks) return;
    if (core.promotable) {
      core.electionElapsed = 0;
      this.campaign();
    } else if (!isVoter(core.membership, core.id)) {
      // A learner never campaigns, so in etcd it reports a lost leader for ever.
      this.forgetLeader();
    }
  }

  /**
   * Handles a message from another member. Malformed ones are dropped.
   * @throws {RaftError} If the message proves that committed entries were lost; the member must stop.
   */
  step(message: ReceivedMessage): void {
    step(this.#core, message);
  }

  /** Appends `data` to the log, which owns it from now on. O(1); followers are sent it with the next Ready. */
  propose(data: Buffer): ProposeResult {
    return proposeHere(this.#core, normal(data));
  }

  /**
   * Proposes a configuration change. At most one change may be pending.
   * @param encoded - the serialized `change`, which becomes the data of the entry
   */
  proposeConfChange(change: ConfChange | ConfChangeV2, encoded: Buffer): ProposeResult {
    const type = "changes" in change ? EntryType.confChangeV2 : EntryType.confChange;
    const isLeaveJoint = leavesJoint(asConfChangeV2(change));
    return proposeHere(this.#core, { type, data: encoded, isLeaveJoint });
  }

  /**
   * Requests the index at which a linearizable read may be served; `context` identifies the request in the read state.
   */
  readIndex(context: Buffer): ReadIndexResult {
    const { role } = this.#core;
    if (role.kind === "leader") {
      const queued = requestRead(this.#core, role, { from: noMember, context });
      return queued ? "queued" : "dropped";
    }
    if (role.kind !== "follower" || role.leader === noMember) return "dropped";
    this.#core.send({
      type: MessageType.readIndex,
      to: role.leader,
      term: 0,
      entries: [{ term: 0, index: 0, type: EntryType.normal, data: context }],
    });
    return "forwarded";
  }

  /**
   * Returns the read index at once if this leader and `recipient` are a quorum. It is confirmed only when the recipient
   * gets it and has not left this term.
   */
  readIndexFor(recipient: bigint): number | undefined {
    return readIndexFor(this.#core, recipient);
  }

  /**
   * Asks the leader to transfer leadership to the voter `target`. A follower forwards the request. No failure is
   * reported, so the caller must check whether `leader` changes.
   */
  transferLeader(target: bigint): void {
    const core = this.#core;
    const { role } = core;
    if (role.kind === "leader") transferLeadership(core, role, target);
    else if (role.kind === "follower") forwardTransfer(core, role, target);
  }

  /** Sends the commit index to all followers with the next Ready. */
  sendCommit(): void {
    const { role } = this.#core;
    if (role.kind !== "leader") return;
    role.commitDue = true;
    role.broadcastDue = true;
  }

  /** Campaigns at once, without waiting for the election timeout. */
  campaign(): void {
    hup(this.#core, this.#core.settings.preVote ? "preElection" : "election");
  }

  /** Makes a follower forget its leader, so that it may vote for another one before its election timeout. */
  forgetLeader(): void {
    const { role } = this.#core;
    if (role.kind === "follower") role.leader = noMember;
  }

  /**
   * Applies a committed configuration change; called when its entry is applied, before `applied`. A change that
   * the state machine rejects is passed with nodeId 0n, which has no effect.
   * @throws {RaftError} `invalidConfChange` if the change is invalid for the configuration.
   */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    return applyConfChange(this.#core, change);
  }

  /** The transport could not send the last messages to `id`. */
  reportUnreachable(id: bigint): void {
    if (this.#core.role.kind === "leader") followerUnreachable(this.#core.role, id);
  }

  /** Reports whether a snapshot to `id` was delivered. Required after every message that carries a snapshot. */
  reportSnapshot(id: bigint, ok: boolean): void {
    if (this.#core.role.kind === "leader") snapshotSent(this.#core.role, id, ok);
  }

  /** True if `ready()` would return something to do. Cheap. */
  hasReady(): boolean {
    return this.#readies.has;
  }

  ready(): Ready {
    return this.#readies.make();
  }

  /** Reports that the writes of `ready` are durable. */
  persisted(ready: Ready): void {
    this.#readies.persisted(ready);
    const { role, log } = this.#core;
    if (role.kind !== "leader") return;
    role.progress.get(this.#core.id)?.maybeUpdate(log.durable);
    maybeCommit(this.#core, role);
  }

  /**
   * Everything handed out as committed up to `index` has been applied. Makes room for more: `hasReady` may become true.
   */
  applied(index: number): void {
    this.#core.log.appliedTo(index);
    if (this.#core.role.kind === "leader") maybeLeaveJoint(this.#core, this.#core.role);
  }

  status(): RaftStatus {
    return statusOf(this.#core);
  }

  /** The configuration that results from the last applied configuration change. */
  confState(): ConfState {
    return toConfState(this.#core.membership);
  }

  /** Sets the snapshot for followers that need compacted entries. Its index must be applied and in the log. */
  recordSnapshot(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    assert(index <= this.#core.log.applying, "a snapshot holds only what was applied");
    assert(this.#core.log.matches(index, term), "a snapshot ends at an entry of the log");
    this.#core.snapshot = snapshot;
  }

  /** Discards the entries up to `index`, which must be applied and covered by the recorded snapshot. */
  compact(index: number): void {
    const covered = this.#core.snapshot?.metadata.index ?? 0;
    assert(index <= covered, "compacted entries are covered by the recorded snapshot");
    this.#core.log.compact(index);
  }

  /** To be stored with each snapshot, for `PersistedState`. */
  get termMarks(): readonly TermMark[] {
    return this.#core.log.termMarks;
  }

  /**
   * Whether the leader that has sent this snapshot has this member's committed entries. `step` rejects only a conflict,
   * so the caller must keep whatever the snapshot could otherwise destroy.
   */
  judgeSnapshot({ metadata }: Snapshot, { entries }: Pick<ReceivedMessage, "entries">): HistoryVerdict {
    const marks = entries.map((entry) => ({ ...entry, data: entry.data ?? emptyData }));
    const verdict = judgeSnapshot(this.#core, metadata, marks);
    // A log that has the snapshot's last entry is not replaced.
    const isReplaced = metadata.index > this.committedIndex && !this.#core.log.matches(metadata.index, metadata.term);
    return isReplaced || verdict === "conflict" ? verdict : "included";
  }

  /** The term of an entry; undefined if it is compacted or does not exist. */
  termOf(index: number): number | undefined {
    return this.#core.log.term(index);
  }

  /** Entries lo <= index < hi, limited to `bytesMax` but at least one. Bounds must be within the log. */
  entries(lo: number, hi: number, bytesMax: number): readonly Entry[] {
    return this.#core.log.slice(lo, hi, bytesMax);
  }
}
