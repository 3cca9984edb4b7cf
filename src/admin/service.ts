// The systemd service of a member.
import {
  findJoinedCommand,
  parseServiceUnit,
  parseStringList,
  type ServiceUnit,
  splitPair,
} from "../platform/config/index.ts";
import type { Captured } from "./capture.ts";
import { recordChange } from "./durable-changes.ts";
import { system } from "./system.ts";
import { WaitNotes } from "./waiting.ts";

const statusIntervalMs = 2_000;

export interface Service {
  /** The name of the unit, without `.service`. */
  readonly name: string;
  isFailed(): Promise<boolean>;
  /** Resolves when the service has stopped. @throws {Error} */
  stop(): Promise<void>;
  /** Does not wait for readiness, which may depend on other members. @throws {Error} */
  start(): Promise<void>;
  /** Makes it start after a reboot. @throws {Error} */
  enable(): Promise<void>;
}

/** Undefined if systemd does not run here, or has no such service. */
export async function findService(name: string): Promise<Service | undefined> {
  const state = await systemctl(["show", "--property=LoadState", "--value", name]);
  if (state.exitCode !== 0 || state.stdout.trim() !== "loaded") return undefined;
  return {
    name,
    async isFailed() {
      return (await systemctl(["is-failed", "--quiet", name])).exitCode === 0;
    },
    async stop() {
      await runSystemctl(["stop", name]);
    },
    async start() {
      // The unit may have hit its start limit.
      await systemctl(["reset-failed", name]);
      await runSystemctl(["start", "--no-block", name]);
    },
    enable: () => runSystemctl(["enable", name]),
  };
}

/** `systemctl` waits silently until a unit is ready. This reports the unit's status line meanwhile. */
export async function explainStart<T>(unit: string, start: Promise<T>): Promise<T> {
  const notes = new WaitNotes(`${unit} to be ready`);
  const timer = setInterval(async () => {
    notes.reason = (await systemctl(["show", "--property=StatusText", "--value", unit])).stdout.trim();
  }, statusIntervalMs);
  try {
    return await start;
  } finally {
    clearInterval(timer);
    notes.end();
  }
}

/** The lines `Property=value` of a unit; none if systemd does not run here. */
export async function showUnit(unit: string, properties: readonly string[]): Promise<string[]> {
  return (await systemctl(["show", `--property=${properties.join()}`, unit])).stdout.split("\n");
}

/** Like `showUnit`, for every service that is installed or loaded. */
export async function showServices(properties: readonly string[]): Promise<string[][]> {
  const lists = ["list-unit-files", "list-units"].map((verb) => systemctl([verb, "--type=service", "--all", "--full"]));
  const listed = (await Promise.all(lists)).flatMap(({ stdout }) => stdout.match(/^\W*\S*[^@\s]\.service /gm) ?? []);
  const names = new Set(listed.map((line) => line.trim().split(/\s/).at(-1)!));
  if (names.size === 0) return [];
  const { stdout } = await systemctl(["show", `--property=${properties.join()}`, "--", ...names]);
  return stdout.split("\n\n").map((block) => block.split("\n"));
}

const unitProperties = `
  Environment EnvironmentFiles UnsetEnvironment ExecStart NeedDaemonReload UnitFileState ActiveState MainPID
  FragmentPath DropInPaths User Group SupplementaryGroups DynamicUser WorkingDirectory RootDirectory RootImage
  ProtectSystem ProtectHome PrivateTmp ReadWritePaths StateDirectory LogsDirectory ConfigurationDirectory
  MemoryDenyWriteExecute SystemCallFilter SystemCallErrorNumber
`.match(/\w+/g)!;

/** systemd 239 prints this in place of a variable whose value has a space. */
export const unprintable = "[unprintable]";

/** The unit with its drop-ins. Undefined if systemd cannot be queried, or has no such unit. */
export async function readUnit(name: string): Promise<ServiceUnit | undefined> {
  const lines = await showUnit(name, unitProperties);
  const unit = parseServiceUnit(lines, await readArguments(name, findJoinedCommand(lines) ?? ""));
  if (!unit?.variables.has(unprintable)) return unit;
  const [type, , ...list] = await readBusProperty(name, "Environment");
  return type === "as" ? { ...unit, variables: new Map(list.map(splitPair)) } : unit;
}

/** The exact arguments of an ExecStart= with flags. Without D-Bus, root finds them in the dump of systemd's state. */
async function readArguments(name: string, joined: string): Promise<string[] | undefined> {
  if (!joined.includes(" -")) return undefined;
  const isSame = (argv: readonly string[]): boolean => argv.join(" ") === joined;
  // The type, the number of commands and the first one's path precede the number of its arguments.
  const [count, ...rest] = (await readBusProperty(name, "ExecStart")).slice(3);
  const argv = rest.slice(0, Number(count));
  if (isSame(argv)) return argv;
  const { stdout } = await system().capture("systemd-analyze", ["dump", `${name}.service`]);
  return [...stdout.matchAll(/Command Line: (.*)/g)].map((match) => parseStringList(match[1]!)).find(isSame);
}

/** The property's D-Bus type, followed by its values; empty without D-Bus. */
async function readBusProperty(name: string, property: string): Promise<string[]> {
  const bus = "org.freedesktop.systemd1";
  const label = `${name}.service`.replace(/[^a-z0-9]/gi, (char) => `_${char.charCodeAt(0).toString(16)}`);
  const args = ["get-property", bus, `/org/freedesktop/systemd1/unit/${label}`, `${bus}.Service`, property];
  return parseStringList((await system().capture("busctl", args)).stdout.trim());
}

/** What systemd and the unit's processes have logged last. */
export async function readJournalTail(name: string): Promise<string> {
  return (await system().capture("journalctl", ["--quiet", "--output=cat", "--lines=8", "--unit", name])).stdout.trim();
}

/** @throws {Error} */
export async function runSystemctl(args: readonly string[]): Promise<void> {
  const { exitCode, stderr } = await systemctl(args);
  if (exitCode === 0) return recordChange(`systemctl ${args.join(" ")}`);
  throw new Error(`systemctl ${args.join(" ")}: ${stderr.trim() || `exit status ${exitCode}`}`);
}

function systemctl(args: readonly string[]): Promise<Captured> {
  return system().capture("systemctl", args);
}
