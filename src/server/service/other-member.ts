import { resolve } from "node:path";
import { type RunResolution, readServiceSettings, type ServiceFile } from "../../platform/config/index.ts";
import { dataDirLockName, inspectDataDir } from "../../platform/host/index.ts";
import { storeDir } from "./store-dir.ts";

interface OtherMember {
  readonly text: string;
  readonly remedy: string;
}

/**
 * Before a start creates a new member, looks for an existing one in any other directory that the settings name. Serving
 * an empty member in place of the one with the data is worse than not starting.
 * @param unitFiles - If several of them set a variable, the process sees only the last, and none from a line with
 * `export`.
 */
export async function findOtherMember(
  { settings, otherDataDirs }: Pick<RunResolution, "settings" | "otherDataDirs">,
  unitFiles: readonly ServiceFile[],
): Promise<OtherMember | undefined> {
  const used = resolve(settings.dataDir);
  const inFiles = unitFiles.length === 0 ? [] : readServiceSettings(unitFiles).dataDirs;
  for (const { path, from } of [...otherDataDirs, ...inFiles]) {
    if (resolve(path) === used || !(await holdsMember(path))) continue;
    return {
      text: `${settings.dataDir} holds no member, and ${path} (from ${from}) holds one`,
      remedy: "set the same directory in both places, or move the obsolete one away",
    };
  }
  return undefined;
}

async function holdsMember(path: string): Promise<boolean> {
  const { holds } = await inspectDataDir(path, { lockName: dataDirLockName, applianceStore: storeDir });
  return holds === "member" || holds === "upstream";
}
