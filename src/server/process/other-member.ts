import { readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import {
  isYamlFile,
  packagedUnit,
  type RunResolution,
  readServiceSettings,
  type ServiceFile,
} from "../../platform/config/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { inspectDataDir } from "../../store/datadir/layout/index.ts";

interface OtherMember {
  /** Follows "the data directory holds no member, and". */
  readonly evidence: string;
  readonly remedy: string;
}

/**
 * Before a start creates a new member, looks for an existing one nearby, and in any other directory that the settings
 * name. Serving an empty member in place of the one with the data is worse than not starting.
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
  const isDefault = isUnnamed && used === packagedUnit.variables.get("ETCD_DATA_DIR");
  // A member that joins a cluster gets its data from there.
  const nearby = settings.initialClusterState === "existing" ? undefined : await findNearby(used, { isDefault });
  if (nearby === undefined) return undefined;
  const remedy = `set the data directory to ${nearby}, move that data away if it is obsolete, or name a directory apart from it`;
  return { evidence: `${nearby} holds one`, remedy };
}

/**
 * Looks above the directory. For a new member, it also looks for upstream's data in the directory and, if nobody has
 * chosen it, beside it. Otherwise members side by side are usual, and so are copies of their data.
 */
export async function findNearby(
  used: string,
  { isDefault }: { readonly isDefault: boolean },
): Promise<string | undefined> {
  const isNew = !(await holdsMember(used));
  // An existing member is in doubt only if a start has created it in the default directory.
  if (!isNew && (!isDefault || (await readdir(used)).some((name) => name.startsWith("member.official-"))))
    return undefined;
  for (let path = dirname(used); path !== "/"; path = dirname(path)) {
    // Any directory may have an entry named "member", so this requires more.
    if (await pathExists(join(path, "member", "snap")).catch(() => false)) return path;
  }
  if (!isNew) return undefined;
  for (const parent of isDefault ? [used, dirname(used)] : [used]) {
    for (const name of await readdir(parent).catch(() => [])) {
      if ((await readContent(join(parent, name)).catch(() => "")) === "upstream") return join(parent, name);
    }
  }
  return undefined;
}

async function holdsMember(path: string): Promise<boolean> {
  return ["member", "upstream"].includes(await readContent(path));
}

async function readContent(path: string): Promise<string> {
  return (await inspectDataDir(path)).holds;
}
