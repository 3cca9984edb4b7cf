import type { Settings } from "../../platform/config/index.ts";
import { storeDir } from "../../server/process/index.ts";
import { dataDirLockName, inspectDataDir } from "../../store/datadir/layout/index.ts";

/** As in etcd, the existing contents of the data directory take precedence over --proxy. */
export async function isProxy({ dataDir, proxy }: Settings): Promise<boolean> {
  const options = { lockName: dataDirLockName, applianceStore: storeDir };
  // A directory that cannot be read aborts startup later, with the reason.
  const report = await inspectDataDir(dataDir, options).catch(() => undefined);
  if (report === undefined || report.holds === "empty") return proxy !== "off";
  return report.holds === "proxy";
}
