// Bitnami's image ignores ETCD_DATA_DIR, so a configuration for that image may name a directory that was never used.

export const bitnamiDataDir = "/bitnami/etcd/data";

interface Container {
  /** The contents of /proc/self/mountinfo. */
  readonly mountInfo: string;
  hasData(directory: string): Promise<boolean>;
}

/**
 * Why Bitnami's directory must be used instead of the absolute path in ETCD_DATA_DIR: the server would start empty
 * beside the data, or lose its data with the container. undefined if the variable applies.
 */
export async function findDataDirOverride(
  given: string,
  { mountInfo, hasData }: Container,
): Promise<string | undefined> {
  if (given === bitnamiDataDir || (await hasData(given))) return undefined;
  if (await hasData(bitnamiDataDir)) return `the data is in ${bitnamiDataDir}`;
  const isLost = isOnVolume(bitnamiDataDir, mountInfo) && !isOnVolume(given, mountInfo);
  return isLost ? `only ${bitnamiDataDir} is on a volume` : undefined;
}

/** The fifth field is the mount point, with octal escapes (proc_pid_mountinfo(5)). */
function isOnVolume(directory: string, mountInfo: string): boolean {
  return mountInfo.split("\n").some((line) => {
    const point = line
      .split(" ")[4]
      ?.replace(/\\([0-7]{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)));
    return point !== undefined && point !== "/" && `${directory}/`.startsWith(`${point}/`);
  });
}
