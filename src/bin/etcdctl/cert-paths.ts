import { type CertPaths, resolveCaDirectory } from "../../admin/certs/paths.ts";
import type { FlagValues } from "../../platform/cli/index.ts";

/** From `--file` and `--ca-dir`. */
export function readCertPaths(flags: FlagValues): CertPaths {
  const settingsFile = flags.text("file");
  return { settingsFile, caDirectory: resolveCaDirectory(settingsFile, flags.text("ca-dir")) };
}
