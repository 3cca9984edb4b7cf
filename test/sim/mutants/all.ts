import { accessMutants } from "./access.ts";
import { acknowledgesBeforeSync } from "./acknowledges-before-sync.ts";
import { appendsWithoutCheck } from "./appends-without-check.ts";
import { appliesTwice } from "./applies-twice.ts";
import { believesBehindGap } from "./believes-behind-gap.ts";
import { commandMutants } from "./commands.ts";
import { commitsEarlierTerm } from "./commits-earlier-term.ts";
import { compactsDifferently } from "./compacts-differently.ts";
import { configurationAtAppend } from "./configuration-at-append.ts";
import { deletedRoleStays } from "./deleted-role-stays.ts";
import { deposedLeaderRevokes } from "./deposed-leader-revokes.ts";
import { grantsVoteToShorterLog } from "./grants-vote-to-shorter-log.ts";
import { halfADeleteOnDisk } from "./half-a-delete-on-disk.ts";
import { halfADeleteWatched } from "./half-a-delete-watched.ts";
import { leaderCountsItselfEarly } from "./leader-counts-itself-early.ts";
import { leaseEndsWithLeader } from "./lease-ends-with-leader.ts";
import { lockMutants } from "./locks.ts";
import { losesVote } from "./loses-vote.ts";
import type { Mutant } from "./mutant.ts";
import { namesOfParents } from "./names-of-parents.ts";
import { oneRoundTripMutants } from "./one-round-trip.ts";
import { ownSnapshotWithoutConfiguration } from "./own-snapshot-without-configuration.ts";
import { predictsPages } from "./predicts-pages.ts";
import { proposesAgain } from "./proposes-again.ts";
import { proxyMutants } from "./proxies.ts";
import { rangesWithoutClient, rangesWithoutLimit } from "./ranges-without-limit.ts";
import { readsBeforeApplied } from "./reads-before-applied.ts";
import { readsBeforeFirstCommit } from "./reads-before-first-commit.ts";
import { readsReplacedPage } from "./reads-replaced-page.ts";
import { readsWithoutQuorum } from "./reads-without-quorum.ts";
import { renewsRevokedLease } from "./renews-revoked-lease.ts";
import { restoreMutants } from "./restore.ts";
import { rotatesDuringSnapshot } from "./rotates-during-snapshot.ts";
import { segmentNotSynced } from "./segment-not-synced.ts";
import { segmentRemovedEarly } from "./segment-removed-early.ts";
import { skipsDeepTxn } from "./skips-deep-txn.ts";
import { snapshotBeforeCommitIndex } from "./snapshot-before-commit-index.ts";
import { snapshotBeforeStore } from "./snapshot-before-store.ts";
import { snapshotLeavesUsers } from "./snapshot-leaves-users.ts";
import { snapshotNeverSentAgain } from "./snapshot-never-sent-again.ts";
import { snapshotWithoutConfiguration } from "./snapshot-without-configuration.ts";
import { storeClaimsTooMuch } from "./store-claims-too-much.ts";
import { syncsLastLog } from "./syncs-last-log.ts";
import { trustsFirstManifest } from "./trusts-first-manifest.ts";
import { undoMutants } from "./undo.ts";
import { votesBeforeSync } from "./votes-before-sync.ts";
import { waitsForStalledSnapshot } from "./waits-for-stalled-snapshot.ts";
import { watchDropsWhenFull } from "./watch-drops-when-full.ts";
import { watchGap } from "./watch-gap.ts";
import { watchGapBySnapshot } from "./watch-gap-by-snapshot.ts";
import { watchLookupMutants } from "./watch-lookups.ts";

/** Mutants that the simulation must find. */
export const allMutants: readonly Mutant[] = [
  commitsEarlierTerm,
  acknowledgesBeforeSync,
  losesVote,
  appliesTwice,
  readsWithoutQuorum,
  deposedLeaderRevokes,
  compactsDifferently,
  watchGap,
  configurationAtAppend,
  snapshotWithoutConfiguration,
  appendsWithoutCheck,
  grantsVoteToShorterLog,
  leaderCountsItselfEarly,
  leaseEndsWithLeader,
  ownSnapshotWithoutConfiguration,
  proposesAgain,
  readsBeforeApplied,
  readsBeforeFirstCommit,
  snapshotBeforeStore,
  snapshotNeverSentAgain,
  storeClaimsTooMuch,
  votesBeforeSync,
  watchDropsWhenFull,
  watchGapBySnapshot,
  halfADeleteOnDisk,
  halfADeleteWatched,
  syncsLastLog,
  snapshotBeforeCommitIndex,
  trustsFirstManifest,
  rotatesDuringSnapshot,
  believesBehindGap,
  namesOfParents,
  snapshotLeavesUsers,
  deletedRoleStays,
  waitsForStalledSnapshot,
  renewsRevokedLease,
  segmentNotSynced,
  segmentRemovedEarly,
  readsReplacedPage,
  predictsPages,
  skipsDeepTxn,
  rangesWithoutLimit,
  rangesWithoutClient,
  ...proxyMutants,
  ...oneRoundTripMutants,
  ...lockMutants,
  ...accessMutants,
  ...watchLookupMutants,
  ...commandMutants,
  ...undoMutants,
  ...restoreMutants,
];
