import type { Clock, Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { rejectUntrustedLinks } from "../../platform/host/index.ts";
import {
  dataNames,
  hostMarkerDisk,
  isReplacementUnfinished,
  lockDataDir,
  prepareDataDir,
} from "../../store/datadir/layout/index.ts";
import { finishExchange } from "../../store/datadir/state/index.ts";

/**
 * Makes the data directory usable: finishes an interrupted replacement, and imports upstream's data.
 * @returns whether the directory holds no member yet
 * @throws {Error} if it holds anything other than a member of the appliance
 */
export async function checkDataDir(
  settings: Settings,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): Promise<boolean> {
  const { dataDir, walDir } = settings;
  if (walDir !== "") await rejectUntrustedLinks(walDir);
  if (await isReplacementUnfinished(dataDir)) {
    await rejectUntrustedLinks(dataDir, dataNames);
    const lock = await lockDataDir(dataDir, { clock, log: logger });
    await finishExchange({ dataDir, walDir, disk: hostMarkerDisk(), logger }).finally(() => lock.release());
  }
  const report = await prepareDataDir(dataDir);
  if (report.looseMode !== undefined) {
    logger.warn("data directory is open to other users; expected mode 700", { path: dataDir, mode: report.looseMode });
  }
  if (report.foreignNames.length > 0) {
    logger.warn("found invalid file under data directory", { "data-dir": dataDir, filenames: report.foreignNames });
  }
  if (report.holds === "proxy") throw new Error(`Cannot start: ${dataDir} holds a proxy`);
  if (report.holds === "upstream") {
    const { importUpstreamData } = await import("./import-upstream-data.ts");
    await importUpstreamData(settings, { clock, logger });
  }
  if (report.holds === "empty") {
    if (report.notice !== undefined) throw new Error(`Cannot start: ${report.notice}`);
    return true;
  }
  logger.info("server has been already initialized", { "data-dir": dataDir });
  return false;
}
