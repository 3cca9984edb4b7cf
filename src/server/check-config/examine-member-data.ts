import { errorMessage, type Finding, withReadRetries } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { hostDisk, keepAliveDuring, RealClock } from "../../platform/host/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";
import { finding } from "./catalog.ts";

const about = "--data-dir";

/** Reports what a start would do about the WAL and the backend. */
export async function examineMemberData(settings: Settings, isRunning: boolean): Promise<Finding[]> {
  const { name, dataDir, walDir, autoRepair: isAutomatic, forceNewCluster } = settings;
  const forcedBy = forceNewCluster ? "flag" : undefined;
  const { previewRestart, previewStart } = await import("../core/index.ts");
  const clock = new RealClock();
  const place = { clock, disk: withReadRetries(hostDisk(), clock), dirs: memberPaths(dataDir, walDir) };
  // No member is contacted, so their names suffice.
  const expected = settings.initialCluster.map((one) => ({
    id: 0n,
    name: one.name,
    peerUrls: [],
    clientUrls: [],
    isLearner: false,
  }));
  try {
    const preview = await keepAliveDuring(
      isRunning ? previewRestart(place) : previewStart({ ...place, name, expected, isAutomatic, forcedBy }),
    );
    if (preview.kind === "start") return [];
    const { detail } = preview;
    if (preview.kind === "repair")
      return [finding("data-dir-needs-repair", about, { detail, needsOthers: preview.needsOthers })];
    return [
      finding(preview.kind === "run" ? "data-dir-damaged" : "data-dir-unusable", about, {
        detail,
        remedy: preview.remedy,
      }),
    ];
  } catch (error) {
    return [finding("data-dir-unreadable", about, { reason: errorMessage(error) })];
  }
}
