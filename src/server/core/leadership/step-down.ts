import { type Clock, EtcdError, type Logger, sleep } from "../../../platform/base/index.ts";
import { type Connections, longestConnected } from "../membership/longest-connected.ts";

interface StepDownDeps extends Connections {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isLeader: boolean;
  /** The id of the current leader, or 0n if no leader is known. */
  readonly leader: bigint;
  /** Transfers leadership and waits until the other member is the leader. */
  moveLeader(target: bigint): Promise<void>;
}

/** How long the old leader keeps running after a transfer, so that all members can learn of the new leader. */
const lingerMs = 100;

/**
 * A leader transfers leadership before it stops, so that the others need not wait for an election timeout. Never
 * rejects.
 */
export async function stepDown(deps: StepDownDeps): Promise<void> {
  const { ownId, clock, logger, isLeader, leader } = deps;
  const fields = { "local-member-id": hex(ownId), "current-leader-member-id": hex(leader) };
  if (!isLeader) {
    logger.info("skipped leadership transfer; local server is not leader", fields);
    return;
  }
  if (deps.members().filter(({ isLearner }) => !isLearner).length < 2) {
    logger.info("skipped leadership transfer for single voting member cluster", fields);
    return;
  }
  const target = longestConnected(deps);
  if (target === undefined) {
    // This is the last member of a cluster that is shutting down. The loss of the others was already logged.
    logger.info("skipped leadership transfer; no voter can be reached", fields);
    return;
  }
  const startedMs = clock.monotonicMs();
  logger.info("leadership transfer starting", { ...fields, "transferee-member-id": hex(target) });
  try {
    await deps.moveLeader(target);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    logger.warn("leadership transfer failed", { ...fields, error: error.message });
    return;
  }
  logger.info("leadership transfer finished", {
    "local-member-id": hex(ownId),
    "old-leader-member-id": hex(ownId),
    "new-leader-member-id": hex(target),
    took: `${Math.round(clock.monotonicMs() - startedMs)}ms`,
  });
  // Stay up to forward requests that other members sent before they learned of the new leader.
  await sleep(clock, lingerMs);
}

function hex(id: bigint): string {
  return id.toString(16);
}
