// The backup settings that all members of a cluster share: how they travel to another machine, and are installed there.
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { errorMessage, parseGoDuration } from "../../platform/base/index.ts";
import { decodeFileText } from "../../platform/config/index.ts";
import { readCertificates } from "../../platform/pem/index.ts";
import { FileWriter } from "../certs/file-writer.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, invalidArgument, ioFailure } from "../error.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { showUnit } from "../service.ts";
import { writeConf } from "../settings/conf-file.ts";
import { type ConfValues, editConf, parseConf } from "../settings/edit-conf.ts";
import { system } from "../system.ts";
import { type BackupUnits, findBackupConf, findBackupUnits } from "./backup-service.ts";
import { parseS3Credentials } from "./s3-credentials.ts";
import { backupVariable, copyDefaults, type Environment, parseCopySettings, savedSettings } from "./settings.ts";

/** Plain JSON. What it does not mention stays on a machine as it is, so it never ends a machine's backups. */
export interface PortableBackups {
  /** Whether the daily timer is enabled. */
  readonly isEnabled: boolean;
  /** Variables of backup.conf. An empty value unsets. */
  readonly variables: Readonly<Record<string, string>>;
  /** The content of the file that ETCD_BACKUP_COPY_CREDENTIALS names. It is secret. */
  readonly credentials?: string | undefined;
  /** The content of the file that ETCD_BACKUP_COPY_CACERT names. */
  readonly caCertificate?: string | undefined;
}

/** A daily backup on the machine's disk. */
export const defaultBackups: PortableBackups = { isEnabled: true, variables: {} };

/** The content of these files travels in place of their paths. They are installed beside backup.conf. */
const embeddedFiles = [
  { field: "credentials", variable: "ETCD_BACKUP_COPY_CREDENTIALS", suffix: "-credentials", mode: 0o600 },
  { field: "caCertificate", variable: "ETCD_BACKUP_COPY_CACERT", suffix: "-ca.crt", mode: 0o644 },
] as const;

const sharedVariables = [
  ...[...savedSettings, "copy-to", "copy-region", "copy-style"].map(backupVariable),
  ...embeddedFiles.map(({ variable }) => variable),
  "AWS_PROFILE",
];

/** @returns what is wrong, without quoting a secret */
export function validatePortableBackups(value: unknown): string | undefined {
  const { isEnabled, variables, ...files } = (value ?? {}) as Record<string, unknown>;
  if (typeof isEnabled !== "boolean" || typeof variables !== "object" || variables === null) {
    return "the backup settings need isEnabled and variables";
  }
  for (const [variable, text] of Object.entries(variables)) {
    if (!sharedVariables.includes(variable)) return describeUnshared(variable);
    if (typeof text !== "string" || /[\0\r\n]/.test(text)) return `${variable} must be one line of text`;
  }
  const invalid = embeddedFiles.find(({ field }) => !["string", "undefined"].includes(typeof files[field]));
  return invalid && `the file of ${invalid.variable} must be text`;
}

function describeUnshared(variable: string): string {
  return `${variable} is not a backup setting that members share; expected one of ${sharedVariables.join(", ")}`;
}

interface Machine {
  /** The member's settings file. */
  readonly settingsFile: string;
  readonly env: Environment;
  /** The directory that stands for `/`. */
  readonly root?: string;
}

/**
 * What a joining member inherits from this machine.
 * @returns undefined if the machine has neither backups nor settings for them
 * @throws {AdminError} if a file cannot be read
 */
export async function readPortableBackups(
  settingsFile: string,
  { root = "/" }: Pick<Machine, "root"> = {},
): Promise<PortableBackups | undefined> {
  const units = findBackupUnits(settingsFile);
  const timer = units && (await readTimer(units, root));
  if (timer === undefined) return undefined;
  const files = await Promise.all(
    [settingsFile, findBackupConf(settingsFile)].map((path) => readIfExists(join(root, path))),
  );
  const variables = selectSharedVariables(files.flatMap((bytes) => [...parseConf(bytes)]));
  if (!timer.isEnabled && Object.keys(variables).length === 0) return undefined;
  return embedFiles({ isEnabled: timer.isEnabled, variables });
}

function selectSharedVariables(all: Iterable<readonly [string, string | undefined]>): Record<string, string> {
  return Object.fromEntries(
    [...all].flatMap(([variable, value]) => (value && sharedVariables.includes(variable) ? [[variable, value]] : [])),
  );
}

/**
 * Also enables the timer.
 * @param changes - An empty value unsets.
 * @throws {AdminError} for a value that the backup service would reject
 */
export async function withBackupChanges(
  backups: PortableBackups | undefined,
  changes: Readonly<Record<string, string>>,
): Promise<PortableBackups> {
  const variables = { ...backups?.variables, ...changes };
  const problem = validatePortableBackups({ isEnabled: true, variables });
  if (problem !== undefined) throw invalidArgument(problem);
  const changed = await embedFiles({ ...backups, isEnabled: true, variables });
  await checkValues(changed).catch((cause: Error) => {
    // The flags of `etcdctl backup` are given as variables here.
    const message = cause.message.replace(/^--([a-z-]+)/, (_, name: string) => backupVariable(name));
    throw invalidArgument(message, { cause });
  });
  return changed;
}

async function embedFiles(backups: PortableBackups): Promise<PortableBackups> {
  let embedded = backups;
  for (const { field, variable } of embeddedFiles) {
    const { [variable]: path, ...others } = embedded.variables;
    if (path === undefined) continue;
    const { [field]: _, ...rest } = embedded;
    const read = () => readFile(path).then(decodeFileText, (cause) => rethrowAsUnreadable(cause, path));
    embedded = path === "" ? rest : { ...rest, variables: others, [field]: await read() };
  }
  return embedded;
}

async function checkValues({ variables, credentials, caCertificate }: PortableBackups): Promise<void> {
  const defaults: Environment = copyDefaults;
  const setting = (name: string): string => variables[backupVariable(name)] || defaults[name] || "";
  const isDuration = (text: string): boolean => "ms" in parseGoDuration(text) && !text.startsWith("-");
  const rules: [name: string, isValid: (text: string) => boolean, expected: string][] = [
    ["keep", (text) => /^(0|[1-9]\d{0,8})$/.test(text), "a number"],
    ["keep-at-least", (text) => /^[1-9]\d{0,8}$/.test(text), "at least 1"],
    ["keep-for", isDuration, "a duration such as 720h"],
    ["continuous", (text) => text === "yes" || text === "no", "yes or no"],
  ];
  for (const [name, isValid, expected] of rules) {
    const text = setting(name);
    if (text !== "" && !isValid(text)) throw new Error(`--${name} must be ${expected}: ${JSON.stringify(text)}`);
  }
  // The other settings of the copies are checked even before there is a place for them.
  const { recipients = [] } = parseCopySettings((name) => setting(name) || (name === "copy-to" ? "/" : ""), {})!;
  if (recipients.length > 0) await (await import("./encryption.ts")).openEncryption(recipients);
  if (credentials !== undefined) {
    parseS3Credentials(credentials, { path: "the credentials file", profile: variables.AWS_PROFILE || undefined });
  }
  if (caCertificate !== undefined) {
    readCertificates({ path: "the certificate file", setting: "ETCD_BACKUP_COPY_CACERT" }, Buffer.from(caCertificate));
  }
}

/** A `Step` of the cluster commands, which this module cannot import. */
interface SetupStep {
  readonly text: string;
  run(): Promise<undefined>;
}

/**
 * Plans to give this machine the settings, and to start its backups. The member need not run yet.
 * @returns no step if that is done, or if the machine has no backup service for the settings file
 * @throws {AdminError} if a file cannot be read
 */
export async function planBackupSetup(backups: PortableBackups | undefined, machine: Machine): Promise<SetupStep[]> {
  const { settingsFile, root = "/", env } = machine;
  const units = findBackupUnits(settingsFile);
  const timer = backups && units && (await readTimer(units, root));
  if (backups === undefined || units === undefined || timer === undefined) return [];
  const conf = join(root, findBackupConf(settingsFile));
  const writes = await planWrites(backups, conf);
  const mustRun = timer.isPackaged && (backups.isEnabled || timer.isEnabled);
  const isRunning = timer.isEnabled && timer.isActive;
  if (writes.length === 0 && (isRunning || !mustRun || !backups.isEnabled)) return [];
  const systemctl = async (...args: string[]): Promise<void> => {
    const end = await system().runChild(["systemctl", ...args], env, { isDiagnostic: true });
    if (end.kind !== "succeeded") throw new AdminError(`systemctl ${args.join(" ")}: ${end.text}`);
    recordChange(`systemctl ${args.join(" ")}`);
  };
  const run = async (): Promise<undefined> => {
    // The timer is started last, so that a repeated command notices an interruption.
    if (mustRun && timer.isActive) await systemctl("stop", units.timer, units.recorder);
    for (const write of writes) await write();
    if (!mustRun) return;
    await systemctl("enable", units.timer);
    // The first backup does not wait for midnight. The retry timer gives the operator time to start the member.
    const isUp = (await showUnit(units.member, ["ActiveState"])).some((line) => /^ActiveState=activ/.test(line));
    await systemctl("start", "--no-block", isUp ? units.backup : units.retryTimer);
    await systemctl("start", units.timer);
  };
  const parts = [
    ...(writes.length > 0 ? [`write ${conf}`] : []),
    ...(mustRun ? [isRunning ? "restart the backups" : "enable the daily backup"] : []),
  ];
  return [{ text: parts.join(", and "), run }];
}

async function planWrites(backups: PortableBackups, conf: string): Promise<(() => Promise<void>)[]> {
  const before = await readIfExists(conf);
  const existing = parseConf(before);
  const wanted = new Map(Object.entries(backups.variables));
  const writes: (() => Promise<void>)[] = [];
  for (const { field, variable, suffix, mode } of embeddedFiles) {
    const [text, path] = [backups[field], conf.replace(/\.conf$/, suffix)];
    if (text === undefined) continue;
    const named = existing.get(variable);
    if (named !== undefined && decodeFileText(await readIfExists(named)) === text) continue;
    wanted.set(variable, path);
    writes.push(async () => {
      // The writer would leave a file with the same text as it is, even if only root can read it.
      if (named !== path) await rm(path, { force: true });
      await (await FileWriter.forService()).write(path, text, mode);
      recordChange(`${path} is written`);
    });
  }
  const changes: ConfValues = new Map([...wanted].filter(([name, value]) => value !== (existing.get(name) ?? "")));
  if (changes.size === 0) return writes;
  const after = editConf(before, changes);
  return [...writes, () => writeConf(conf, after).then(() => recordChange(`${conf} is written`))];
}

interface Timer {
  /** False if the operator has masked the timer, or has a unit that hides one of the package's. */
  readonly isPackaged: boolean;
  readonly isEnabled: boolean;
  readonly isActive: boolean;
}

/** Undefined without systemd, or without the unit. */
async function readTimer({ timer, backup }: BackupUnits, root: string): Promise<Timer | undefined> {
  const lines = await showUnit(timer, ["LoadState", "UnitFileState", "ActiveState"]);
  const isMasked = lines.includes("LoadState=masked");
  if (!isMasked && !lines.includes("LoadState=loaded")) return undefined;
  const hidden = await findHiddenUnits(root);
  const isPackaged = !isMasked && ![timer, backup].some((unit) => hidden.has(unit.replace(/@.*\./, "@.")));
  return {
    isPackaged,
    isEnabled: isPackaged && lines.includes("UnitFileState=enabled"),
    isActive: lines.includes("ActiveState=active"),
  };
}

function readIfExists(path: string): Promise<Buffer> {
  return readFile(path).catch((cause: NodeJS.ErrnoException) =>
    cause.code === "ENOENT" ? Buffer.alloc(0) : rethrowAsUnreadable(cause, path),
  );
}

function rethrowAsUnreadable(cause: unknown, path: string): never {
  throw ioFailure(`cannot read ${path}: ${errorMessage(cause)}`, { cause });
}
