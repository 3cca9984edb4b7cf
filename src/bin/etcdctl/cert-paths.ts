import { type CertPaths, resolveCaDirectory } from "../../admin/certs/paths.ts";
import type { FlagValues } from "../../platform/cli/index.ts";

/** Reads the paths from `--file` and, if the command has them, `--ca-dir` and `--offline-ca`. */
export function readCertPaths(flags: FlagValues): CertPaths {
  const settingsFile = flags.text("file");
  const isOffline = flags.find("offline-ca") !== undefined && flags.bool("offline-ca");
  const given = flags.find("ca-dir") === undefined ? "" : flags.text("ca-dir");
  return { settingsFile, caDirectory: resolveCaDirectory(settingsFile, given), isOffline };
}
