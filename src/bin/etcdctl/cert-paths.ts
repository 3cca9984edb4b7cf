import { type CertPaths, resolveCaDirectory } from "../../admin/certs/paths.ts";
import type { FlagValues } from "../../platform/cli/index.ts";

/** From `--file`, `--ca-dir` and, where a CA may be created, `--offline-ca`. */
export function readCertPaths(flags: FlagValues): CertPaths {
  const settingsFile = flags.text("file");
  const isOffline = flags.find("offline-ca") !== undefined && flags.bool("offline-ca");
  return { settingsFile, caDirectory: resolveCaDirectory(settingsFile, flags.text("ca-dir")), isOffline };
}
