import { resolve } from "node:path";
import { isYamlFile, type RunResolution, readServiceSettings, type ServiceFile } from "../../platform/config/index.ts";
import { dataDirLockName, inspectDataDir } from "../../platform/host/index.ts";
import { storeDir } from "./store-dir.ts";

interface OtherMember {
  /** Follows "the data directory holds no member, and". */
  readonly evidence: string;
  readonly remedy: string;
}

/**
 * Before a start creates a new member, looks for an existing one in any other directory that the settings name. Serving
 * an empty member in place of the one with the data is worse than not starting.
 * @param unitFiles - If several of them set a variable, the process sees only the last, and none from a line with
 * `export`.
 * @param directories - Where a relative path may have led, first the working directory. A unit that the package has
 * replaced may have had another one.
 */
export async function findOtherMember(
  { settings, otherDataDirs }: Pick<RunResolution, "settings" | "otherDataDirs">,
  unitFiles: readonly ServiceFile[],
  directories: readonly string[],
): Promise<OtherMember | undefined> {
  const yaml = settings.configFile === "" ? unitFiles.find(isYamlFile) : undefined;
  if (yaml !== undefined) {
    return {
      evidence: `${yaml.path} has YAML, which the unit does not pass to etcd`,
      remedy: `run systemctl edit etcd, and add: [Service] Environment=ETCD_CONFIG_FILE=${yaml.path}`,
    };
  }
  const used = resolve(settings.dataDir);
  const inFiles = unitFiles.length === 0 ? [] : readServiceSettings(unitFiles).dataDirs;
  const isUnnamed = unitFiles.length > 0 && inFiles.length === 0;
  const implied = isUnnamed ? [{ path: `${settings.name}.etcd`, from: "upstream's default" }] : [];
  const candidates = [...otherDataDirs, ...inFiles, ...implied].flatMap(({ path, from }) =>
    directories.map((directory) => ({ path: directory === "." ? path : resolve(directory, path), from })),
  );
  for (const { path, from } of candidates) {
    if (resolve(path) === used || !(await holdsMember(path))) continue;
    return {
      evidence: `${path} (from ${from}) holds one`,
      remedy: "set the same directory in both places, or move the obsolete one away",
    };
  }
  return undefined;
}

async function holdsMember(path: string): Promise<boolean> {
  const { holds } = await inspectDataDir(path, { lockName: dataDirLockName, applianceStore: storeDir });
  return holds === "member" || holds === "upstream";
}
