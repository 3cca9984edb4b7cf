import { realpath } from "node:fs/promises";
import { resolve } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { listPinned } from "../../store/datadir/layout/index.ts";
import { finding } from "./catalog.ts";

/** The properties of a systemd unit, by name. */
type UnitProperties = ReadonlyMap<string, string>;

/** @param renewed - The directories in which certificates renew themselves. */
export async function examineSandbox(
  settings: Settings,
  unit: UnitProperties,
  renewed: readonly string[],
): Promise<Finding[]> {
  // The unit's rules apply to the target of a link, unless the unit names that link itself.
  const named = await Promise.all(listWritable(unit).map(followLinks));
  const paths = [settings.dataDir, ...(await listPinned(settings.dataDir).catch(() => []))];
  const isHidden = (path: string): boolean =>
    path !== resolve(settings.dataDir) && !named.some((one) => isIn(path, one));
  const pinned = (await Promise.all(paths.map(followLinks))).filter(isHidden);
  return [...examineHidden(settings, unit), ...examineWritable({ ...settings, pinned, renewed }, unit)];
}

const hidingRules = [
  { property: "ProtectHome", value: "read-only", names: /(File|Dir)$/, paths: /^\/(home|root)\// },
  { property: "PrivateTmp", value: "no", names: /Dir$/, paths: /^(\/var)?\/tmp\// },
];

function examineHidden(settings: Settings, unit: UnitProperties): Finding[] {
  return hidingRules.flatMap(({ property, value, names, paths }) =>
    Object.entries(settings)
      .filter(([name, path]) => unit.get(property) === "yes" && names.test(name) && paths.test(path))
      .map(([, path]) => finding("sandbox-hides", "etcd.service", { path, line: `${property}=${value}` })),
  );
}

function followLinks(path: string): Promise<string> {
  return realpath(path).catch(() => resolve(path));
}

function listWords(unit: UnitProperties, name: string): string[] {
  return (unit.get(name) ?? "").split(" ").filter((word) => word !== "");
}

function listWritable(unit: UnitProperties): string[] {
  return [
    ...listWords(unit, "ReadWritePaths").map((path) => path.replace(/^[-+]+/, "")),
    ...listWords(unit, "StateDirectory").map((name) => `/var/lib/${name}`),
    ...listWords(unit, "LogsDirectory").map((name) => `/var/log/${name}`),
  ];
}

export function examineWritable(
  settings: Pick<Settings, "dataDir" | "walDir" | "logOutputs"> & {
    readonly auditLog?: string;
    readonly pinned?: readonly string[];
    readonly renewed?: readonly string[];
  },
  unit: UnitProperties,
): Finding[] {
  if (unit.get("ProtectSystem") !== "strict") return [];
  const writable = listWritable(unit);
  const wanted: (readonly [string, string])[] = [
    ["--data-dir", settings.dataDir],
    ["--wal-dir", settings.walDir],
    ["--audit-log", settings.auditLog ?? ""],
    ...(settings.pinned ?? []).map((path) => ["--data-dir", path] as const),
    ...settings.logOutputs.map((path) => ["--log-outputs", path] as const),
  ];
  const configuration = listWords(unit, "ConfigurationDirectory").map((name) => `/etc/${name}`);
  const isOutside = (path: string, directories: readonly string[]) =>
    path.startsWith("/") && !directories.some((directory) => isIn(path, directory));
  return [
    ...wanted
      .filter(([, path]) => isOutside(path, [...writable, "/dev"]))
      .map(([about, path]) => finding("sandbox-read-only", about, { path, writable })),
    ...(settings.renewed ?? [])
      .filter((path) => isOutside(path, [...writable, ...configuration]))
      .map((path) => finding("renewal-read-only", "--auto-renew-certs", { path })),
  ];
}

function isIn(path: string, directory: string): boolean {
  const absolute = resolve(path);
  return absolute === directory || absolute.startsWith(`${directory}/`);
}
