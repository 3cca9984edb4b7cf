import type { Logger } from "../platform/base/index.ts";
import * as limits from "./limits.ts";
import { emptyData } from "./types.ts";

export interface RaftOptions {
  /** This member's id; not 0n. */
  readonly id: bigint;
  /**
   * Ticks without a leader after which a follower campaigns; the actual wait is drawn from [electionTicks, 2 x
   * electionTicks).
   * @default 10
   */
  readonly electionTicks?: number;
  /** Ticks between a leader's heartbeats; less than electionTicks. @default 1 */
  readonly heartbeatTicks?: number;
  /** Randomizes election timeouts: returns a uniform integer, 0 <= n < bound. */
  readonly random: { below(bound: number): number };
  /**
   * Runs a pre-vote before an election, so that a member that cannot win does not disrupt the cluster with a new term
   * (raft thesis 9.6).
   * @default true
   */
  readonly preVote?: boolean;
  /**
   * A leader that cannot reach a quorum steps down, and members with an active leader do not vote (6.2, 4.2.3).
   * @default true
   */
  readonly checkQuorum?: boolean;
  /**
   * A leader removed or demoted by a change steps down when it applies it, instead of waiting to be stopped.
   * @default false, as etcd 3.5
   */
  readonly stepDownOnRemoval?: boolean;
  /**
   * Avoids appends that carry only a new commit index, unless the follower is waiting for it. The index is sent with
   * the next append instead, or when the caller requests it (`RaftNode.owesCommit`, `sendCommit`). This halves the
   * messages of a leader that has one client.
   * @default false, as etcd
   */
  readonly lazyCommit?: boolean;
  /**
   * A leader's heartbeats carry `RaftNode.replicatedIndex` in their field `index`, which etcd leaves 0 and ignores.
   * @default false, as etcd
   */
  readonly sendsReplicatedIndex?: boolean;
  /**
   * A snapshot message has the log's `TermMark`s in its field `entries`, which etcd leaves empty and ignores.
   * @default false, as etcd
   */
  readonly sendsTermMarks?: boolean;
  /**
   * The term in which this member gave up entries that it may have acknowledged. Its votes carry that term in their
   * field `logTerm`, which etcd leaves 0 and ignores. Committed entries can be lost only by an election in which such a
   * member votes, so the winner always learns of it.
   * @default 0, for none
   */
  readonly lossTerm?: number;
  /**
   * The data of a leader's first entry, if it knows of a `lossTerm` that is later than its last entry. A log that has
   * an entry of that term or a later one has these data already. So they precede all that is proposed after the loss.
   * @default empty, as in any other term
   */
  readonly dataAfterLoss?: Buffer;
  /** @default 512 */
  readonly inflightMessagesMax?: number;
  /** @default 32 MiB */
  readonly inflightBytesMax?: number;
  /** @default 1 MiB */
  readonly messageBytesMax?: number;
  /** @default 1 MiB */
  readonly committedBytesMax?: number;
  /** @default 64 MiB */
  readonly applyingBytesMax?: number;
  /** @default 1 GiB */
  readonly uncommittedBytesMax?: number;
  /**
   * True if these bytes are an encoded ConfChangeV2 that only leaves a joint configuration. Needed for proposals
   * that other members forward; the core does not know the codec. @default empty bytes, which is how a leader proposes
   * it by itself
   */
  readonly isLeaveJoint?: (data: Buffer) => boolean;
  /** @default nothing is logged */
  readonly logger?: Logger;
}

export type RaftSettings = Required<RaftOptions>;

const silent: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** @throws {RangeError} If a number is out of its range. */
export function settingsFrom(options: RaftOptions): RaftSettings {
  const settings: RaftSettings = {
    id: options.id,
    random: options.random,
    sendsReplicatedIndex: options.sendsReplicatedIndex ?? false,
    sendsTermMarks: options.sendsTermMarks ?? false,
    lossTerm: options.lossTerm ?? 0,
    dataAfterLoss: options.dataAfterLoss ?? emptyData,
    electionTicks: options.electionTicks ?? limits.electionTicksDefault,
    heartbeatTicks: options.heartbeatTicks ?? limits.heartbeatTicksDefault,
    preVote: options.preVote ?? true,
    checkQuorum: options.checkQuorum ?? true,
    stepDownOnRemoval: options.stepDownOnRemoval ?? false,
    lazyCommit: options.lazyCommit ?? false,
    inflightMessagesMax: options.inflightMessagesMax ?? limits.inflightMessagesMax,
    inflightBytesMax: options.inflightBytesMax ?? limits.inflightBytesMax,
    messageBytesMax: options.messageBytesMax ?? limits.messageBytesMax,
    committedBytesMax: options.committedBytesMax ?? limits.committedBytesMax,
    applyingBytesMax: options.applyingBytesMax ?? limits.applyingBytesMax,
    uncommittedBytesMax: options.uncommittedBytesMax ?? limits.uncommittedBytesMax,
    isLeaveJoint: options.isLeaveJoint ?? ((data) => data.length === 0),
    logger: options.logger ?? silent,
  };
  if (settings.id === 0n) {
    throw new RangeError("Cannot create a raft member as id must not be 0: 0 means no member");
  }
  const atLeast: [keyof RaftSettings, number][] = [
    ["heartbeatTicks", 1],
    ["electionTicks", settings.heartbeatTicks + 1],
    ["inflightMessagesMax", 1],
    ["inflightBytesMax", 1],
    ["messageBytesMax", 0],
    ["committedBytesMax", 0],
    ["applyingBytesMax", 1],
    ["uncommittedBytesMax", 1],
  ];
  for (const [name, minimum] of atLeast) {
    const value = settings[name];
    if (typeof value === "number" && Number.isInteger(value) && value >= minimum) continue;
    throw new RangeError(
      `Cannot create a raft member as ${name} must be a whole number >= ${minimum}: current value is ${String(value)}`,
    );
  }
  return settings;
}
