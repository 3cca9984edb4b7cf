import { dirname, join, resolve } from "node:path";
import { pathExists } from "../../platform/host/index.ts";

/** Where this machine keeps its member's settings and the CA. */
export interface CertPaths {
  readonly settingsFile: string;
  /** Absolute. */
  readonly caDirectory: string;
}

/** @param given - If empty, the directory `ca` next to the settings file. */
export function resolveCaDirectory(settingsFile: string, given: string): string {
  return resolve(given || join(dirname(settingsFile), "ca"));
}

export function hasCaIn(directory: string): Promise<boolean> {
  return pathExists(join(directory, "authority.json"));
}
