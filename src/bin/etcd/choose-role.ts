import type { Settings } from "../../platform/config/index.ts";
import { inspectDataDir } from "../../store/datadir/layout/index.ts";

/** As in etcd, the existing contents of the data directory take precedence over --proxy. */
export async function isProxy({ dataDir, proxy }: Settings): Promise<boolean> {
  // A directory that cannot be read aborts startup later, with the reason.
  const report = await inspectDataDir(dataDir).catch(() => undefined);
  if (report === undefined || report.holds === "empty") return proxy !== "off";
  return report.holds === "proxy";
}
