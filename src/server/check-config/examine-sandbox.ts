// Whether the unit lets the service write to the paths in its settings. The check itself runs outside of the unit.
import { execFile } from "node:child_process";
import { realpath } from "node:fs/promises";
import { resolve } from "node:path";
import { promisify } from "node:util";
import type { Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { listPinned } from "../../platform/host/index.ts";
import { finding } from "./catalog.ts";

const execute = promisify(execFile);
const properties = [
  "ProtectSystem",
  "ReadWritePaths",
  "StateDirectory",
  "LogsDirectory",
  "ConfigurationDirectory",
  "PrivateTmp",
];

/** The properties of a systemd unit, by name. */
type UnitProperties = ReadonlyMap<string, string>;

async function readUnitProperties(unit: string): Promise<UnitProperties | undefined> {
  try {
    const { stdout } = await execute("systemctl", ["show", unit, `--property=${properties.join(",")}`]);
    const lines = stdout.split("\n").filter((line) => line.includes("="));
    return new Map(lines.map((line) => [line.slice(0, line.indexOf("=")), afterSign(line)]));
  } catch {
    return undefined;
  }
}

const afterSign = (line: string) => line.slice(line.indexOf("=") + 1);

/** @param renewed - The directories in which certificates renew themselves. */
export async function examineSandbox(settings: Settings, renewed: readonly string[]): Promise<Finding[]> {
  const unit = await readUnitProperties("etcd.service");
  if (unit === undefined) return [];
  // The unit's rules apply to the target of a link, unless the unit names that link itself.
  const named = await Promise.all(listWritable(unit).map(followLinks));
  const paths = [settings.dataDir, ...(await listPinned(settings.dataDir).catch(() => []))];
  const isHidden = (path: string): boolean =>
    path !== resolve(settings.dataDir) && !named.some((one) => isIn(path, one));
  const pinned = (await Promise.all(paths.map(followLinks))).filter(isHidden);
  return examineWritable({ ...settings, pinned, renewed }, unit);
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
