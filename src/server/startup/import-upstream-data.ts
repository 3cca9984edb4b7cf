import { type Clock, formatHexId, type Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { hostDisk } from "../../platform/host/index.ts";
import { lockDataDir, memberPaths, separateWalDir } from "../../store/datadir/layout/index.ts";

/**
 * Converts the upstream member in the data directory, if the settings allow it. A directory that upstream's `snapshot
 * restore` or its v2 `backup` has just created is always converted: no member has run in it, so none depends on it.
 * @throws {Error} that says what was found, and how to import it
 */
export async function importUpstreamData(
  { dataDir, walDir, importUpstreamData: isAllowed }: Settings,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<void> {
  const { describeUpstreamData, importInPlace, MemberHasRunError, looksJustRestored, importAdvice, isV2Backup } =
    await import("../../store/datadir/index.ts");
  const found = await describeUpstreamData(dataDir);
  const rejection = `Cannot start: ${found}; ${importAdvice(dataDir)}`;
  const isRequested = isAllowed || (await isV2Backup(dataDir));
  const isWanted = isRequested || (await looksJustRestored(memberPaths(dataDir, walDir)));
  if (!isWanted) throw new Error(rejection);
  logger.info(found);
  const lock = await lockDataDir(dataDir, { clock, log: logger });
  try {
    const { moved, keptAt } = await importInPlace(
      { dataDir, walDir, onlyJustRestored: !isRequested },
      { disk: hostDisk(), clock, logger },
    );
    logger.info("imported the data of upstream etcd", {
      "local-member-id": formatHexId(moved.memberId),
      "cluster-id": formatHexId(moved.clusterId),
      revision: moved.revision,
      hash: moved.hash,
      "original-kept-at": keptAt[0],
      ...(separateWalDir({ dataDir, walDir }) !== "" && { "original-log-kept-at": keptAt.at(-1) }),
      ...(keptAt.length > 1 && { "original-directories": keptAt }),
    });
  } catch (error) {
    if (error instanceof MemberHasRunError) throw new Error(rejection);
    throw error;
  } finally {
    lock.release();
  }
}
