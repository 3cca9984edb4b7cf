// Versions as etcd writes them: major.minor.patch, of which clusters use major.minor.0.

export interface Version {
  readonly major: number;
  readonly minor: number;
  readonly patch: number;
}

const pattern = /^(\d{1,9})\.(\d{1,9})\.(\d{1,9})(?:[-+][0-9A-Za-z.+-]*)?$/;

export function parseVersion(text: string): Version | undefined {
  const match = pattern.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}

export function isVersion(text: string): boolean {
  return parseVersion(text) !== undefined;
}

/** Compares major and minor: negative if `a` is older. */
export function compareMinors(a: Version, b: Version): number {
  return a.major - b.major || a.minor - b.minor;
}

/** The version of a cluster whose members are all at least at `version`: `3.5.0` for 3.5.17. */
export function toClusterVersion({ major, minor }: Version): string {
  return `${major}.${minor}.0`;
}

/** Compares major and minor. Strings that are not versions are never newer. */
export function isNewer(text: string, than: string): boolean {
  const version = parseVersion(text);
  const other = parseVersion(than);
  return version !== undefined && other !== undefined && compareMinors(version, other) > 0;
}

/**
 * Whether the members have agreed on a version. Until all initial members have started, the cluster version is unset or
 * 3.0, and says nothing about the versions that they run.
 */
export function isVersionDecided(clusterVersion: string | undefined): boolean {
  return isNewer(clusterVersion ?? "", "3.0.0");
}

/** Whether a cluster of this version has members of upstream etcd 3.4, which support fewer features. */
export function hasV34Members(clusterVersion: string | undefined): boolean {
  return isVersionDecided(clusterVersion) && isNewer("3.5.0", clusterVersion ?? "");
}

/** Drops the patch number, so that `3.5.17` becomes `3.5`. */
export function formatMinorVersion(text: string): string {
  return text.split(".", 2).join(".");
}
