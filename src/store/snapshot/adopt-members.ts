// A snapshot lists the members twice, and either list may be outdated. Upstream etcd up to 3.5 uses the v2 tree in the
// raft snapshot, and later versions use the buckets of the accompanying store. This file chooses the list that matches
// the snapshot's raft configuration.
import { formatHexId, type Logger } from "../../platform/base/index.ts";
import type { ConfState, Snapshot } from "../../raft/index.ts";
import { decodeV2State, MembershipFormatError, type MembershipStore, type V2State } from "../membership/index.ts";
import { SnapshotRejectedError } from "./errors.ts";

/**
 * Corrects the membership found in the snapshot's store by the snapshot's v2 tree if necessary.
 * @throws {SnapshotRejectedError} if neither contains any member
 */
export function adoptMembers(membership: MembershipStore, snapshot: Snapshot, logger: Logger): void {
  const configured = collectIds(snapshot.metadata.confState);
  const tree = readTree(snapshot, logger);
  const isStoreRight = agrees(membership.members(), configured);
  if (tree !== undefined && !isStoreRight) {
    const isStoreEmpty = membership.members().length === 0;
    if (isStoreEmpty || agrees(tree.members, configured)) takeFrom(tree, membership);
  }
  const members = membership.members();
  if (members.length === 0) throw new SnapshotRejectedError("it contains no members");
  if (agrees(members, configured)) return;
  logger.warn("the snapshot's members do not match its raft configuration", {
    members: members.map(({ id }) => formatHexId(id)),
    configuration: [...configured].map(formatHexId),
  });
}

function collectIds({ voters, learners, votersOutgoing }: ConfState): ReadonlySet<bigint> {
  return new Set([...voters, ...learners, ...votersOutgoing]);
}

function agrees(members: readonly { readonly id: bigint }[], ids: ReadonlySet<bigint>): boolean {
  return members.length === ids.size && members.every(({ id }) => ids.has(id));
}

function readTree({ data }: Snapshot, logger: Logger): V2State | undefined {
  if (data.length === 0) return undefined;
  try {
    return decodeV2State(data);
  } catch (error) {
    if (!(error instanceof MembershipFormatError)) throw error;
    logger.warn("the snapshot's v2 tree cannot be read", { error: error.message });
    return undefined;
  }
}

/** Replaces the members with those of the v2 tree. Members that the tree lacks are marked as removed. */
function takeFrom(tree: V2State, membership: MembershipStore): void {
  const kept = new Set(tree.members.map(({ id }) => id));
  const gone = membership.members().filter(({ id }) => !kept.has(id));
  for (const id of [...gone.map((member) => member.id), ...tree.removedIds]) {
    membership.applyConfiguration({ kind: "remove", id });
  }
  for (const member of tree.members) membership.applyConfiguration({ kind: "add", member });
  const { clusterVersion: version } = tree;
  if (version !== undefined && membership.clusterVersion === undefined) {
    membership.applyCluster({ kind: "version", version });
  }
}
