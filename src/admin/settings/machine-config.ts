// How etcd starts on this machine: its program, account, working directory, sandbox and settings. Besides the file that
// a command names, settings may come from the unit, its drop-ins, further environment files, flags and a --config-file.

import { glob, readFile } from "node:fs/promises";
import { isAbsolute, join } from "node:path";
import {
  checkSettings,
  decodeServiceFile,
  describeSource,
  isYamlFile,
  packagedUnit,
  readServiceSettings,
  redactValue,
  type ServiceFile,
  type ServiceSettings,
  type ServiceUnit,
  type SettingsCheck,
  scanAssignments,
  settingByVariable,
} from "../../platform/config/index.ts";
import { type Account, findUnitAccount, isRoot, pathExists, resolveAccount } from "../../platform/host/index.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, ioFailure } from "../error.ts";
import { readUnit, unprintable } from "../service.ts";
import { findUnitName, isUnitFile, listInstanceVariables } from "../unit-name.ts";
import { writeConf } from "./conf-file.ts";
import { type ConfValues, editConf, parseConf } from "./edit-conf.ts";
import { shippedConf } from "./shipped-conf.ts";

/** A file with one of these describes the member or proxy. Any other file only tunes it. */
const identifying = /^ETCD_(NAME|INITIAL_ADVERTISE_PEER_URLS|INITIAL_CLUSTER(_STATE)?|PROXY_ENDPOINTS)$/;

export const computedSettings = {
  text: "cannot tell which settings the service gets, as a script computes them",
  remedy: "let its ExecStart= run etcd itself, with the settings in an EnvironmentFile=",
} as const;

interface SettingsFile {
  readonly path: string;
  /** Empty if the file is missing or unreadable. */
  readonly stored: Buffer;
  /** The content after the changes so far. */
  readonly bytes: Buffer;
  readonly readError?: Error;
  readonly isMissing?: boolean;
  readonly isConfigFile?: boolean;
}

interface FoundUnit extends ServiceUnit {
  /** The path of an operator's unit that systemd does not describe to this user. */
  readonly hiddenAt?: string;
  /** Absent if etcd is started by hand. */
  readonly workingDirectory?: string;
}

interface UnreadableSource {
  readonly path: string;
  readonly reason: string;
}

/**
 * Immutable: a change returns another instance, and reaches the disk with its `write`. All errors are `AdminError`s.
 */
export class MachineConfig {
  readonly #named: string;
  readonly #unit: FoundUnit;
  /** From the lowest precedence to the highest. */
  readonly #files: readonly SettingsFile[];

  /** @param given - Replaces the unit that systemd reports. */
  static async read(settingsFile: string, given?: FoundUnit): Promise<MachineConfig> {
    const unit = await expandUnit(given ?? (await findUnit(settingsFile)));
    const files = await Promise.all(unit.files.map(loadFile));
    let configFile: SettingsFile | undefined;
    const { argv, environment } = new MachineConfig(settingsFile, unit, files).service;
    const findConfigFile = async (path: string): Promise<Buffer> => {
      configFile = { ...(await loadFile(locate(path, unit))), isConfigFile: true };
      return Buffer.alloc(0);
    };
    await checkSettings({ argv, env: {}, readFile: findConfigFile }, environment);
    const others = files.filter(({ path }) => path !== configFile?.path);
    return new MachineConfig(settingsFile, unit, configFile === undefined ? others : [...others, configFile]);
  }

  private constructor(named: string, unit: FoundUnit, files: readonly SettingsFile[]) {
    [this.#named, this.#unit, this.#files] = [named, unit, files];
  }

  /** The variables and arguments of the process. */
  get service(): ServiceSettings {
    return readServiceSettings(this.environmentFiles, this.#unit);
  }

  /** The files of EnvironmentFile= that exist. */
  get environmentFiles(): ServiceFile[] {
    return this.#files
      .filter(({ path, bytes, isMissing }) => this.#unit.files.includes(path) && !(isMissing && bytes.length === 0))
      .map(({ path, bytes }) => decodeServiceFile(path, bytes));
  }

  get unit(): FoundUnit {
    return this.#unit;
  }

  /** The sources whose settings are unknown. */
  get unreadable(): UnreadableSource[] {
    const { hiddenAt, variables } = this.#unit;
    return [
      ...(hiddenAt === undefined
        ? []
        : [{ path: hiddenAt, reason: "systemd cannot be queried, perhaps for lack of D-Bus" }]),
      ...(variables.has(unprintable) ? [{ path: "Environment=", reason: "systemd hides a value with a space" }] : []),
      ...this.#files.flatMap(({ path, readError }) => (readError ? [{ path, reason: readError.message }] : [])),
    ];
  }

  /** The environment files that systemd needs for a start, and does not find. */
  get missing(): string[] {
    return (this.#unit.requiredFiles ?? []).filter((path) => this.#find(path)?.isMissing);
  }

  /** The account of the service. Only root can judge another account's permissions, so other users get their own. */
  async findAccount(): Promise<Account> {
    if (!isRoot() || this.#unit.properties === undefined) return resolveAccount({ isService: true });
    return (await findAccountOf(this.#unit)) ?? resolveAccount({ isService: false });
  }

  /** Throws if a source cannot be read, since it may override any other. */
  requireReadable(): void {
    const [source] = this.unreadable;
    if (source !== undefined) throw ioFailure(`cannot read ${source.path}: ${source.reason}; run this command as root`);
  }

  /** The file that describes the member or proxy, or would do so. */
  get path(): string {
    const main = this.#files.findLast(({ bytes }) => [...parseConf(bytes).keys()].some((one) => identifying.test(one)));
    return main?.path ?? (this.reads(this.#named) ? this.#named : (this.#files[0]?.path ?? this.#named));
  }

  /** Whether anyone has written settings for a member or proxy. */
  get isSetUp(): boolean {
    return isEdited(this.#find(this.path)?.bytes);
  }

  /** The variables of `path`, and of the files that it overrides. A YAML file has none. */
  get values(): ConfValues {
    return listVariables(this.#files.slice(0, this.#mainIndex + 1));
  }

  /** The variables with which later files override `path`. */
  get overrides(): ConfValues {
    return listVariables(this.#files.slice(this.#mainIndex + 1));
  }

  /** The files that `write` replaces. */
  get changed(): readonly Pick<SettingsFile, "path" | "bytes" | "stored">[] {
    return this.#files.filter(({ bytes, stored }) => !bytes.equals(stored)).toReversed();
  }

  /** The file of --config-file. */
  get configFile(): Pick<SettingsFile, "path" | "bytes"> | undefined {
    return this.#files.find(({ isConfigFile }) => isConfigFile);
  }

  reads(path: string): boolean {
    return this.#find(path) !== undefined;
  }

  /**
   * Relative paths in the result are resolved against the unit's working directory.
   * @param only - Matches the names of the settings to read. By default, all are read.
   */
  async resolve(only?: RegExp): Promise<SettingsCheck> {
    const { argv, environment } = this.service;
    const place = (path: string): string => locate(path, this.#unit);
    const read = async (path: string) =>
      this.changed.find((file) => file.path === place(path))?.bytes ?? readFile(place(path));
    const check = await checkSettings({ argv, env: {}, readFile: read, only }, environment);
    const { resolution } = check;
    if (resolution === undefined) return check;
    const paths = Object.entries(resolution.settings).flatMap(([name, value]) =>
      /(File|Dir)$/.test(name) && typeof value === "string" ? [[name, place(value)]] : [],
    );
    const settings = { ...resolution.settings, ...Object.fromEntries(paths) };
    return { ...check, resolution: { ...resolution, settings } };
  }

  /**
   * Changes variables where they take effect, and leaves all other lines as they are. An empty value unsets. All new
   * values go into one file, which is written first, so that an interruption never leaves only some in effect.
   * @param keepsOverrides - The changes are defaults, and yield to `overrides`.
   */
  async edit(
    changes: ConfValues,
    { keepsOverrides = false }: { readonly keepsOverrides?: boolean } = {},
  ): Promise<MachineConfig> {
    const editable = this.#files.filter((file, at) => !isYaml(file) && (!keepsOverrides || at <= this.#mainIndex));
    const selectAssigned = ({ path, bytes }: SettingsFile): ConfValues => {
      const names = scanAssignments(decodeServiceFile(path, bytes).text).map(({ name }) => name);
      return new Map([...changes].filter(([variable]) => names.includes(variable)));
    };
    const target = editable.findLast((file) => file.path === this.path || selectAssigned(file).size > 0);
    const files = this.#files.map((file) => {
      const own = file === target ? changes : selectAssigned(file);
      return own.size > 0 && editable.includes(file) ? { ...file, bytes: editConf(file.bytes, own) } : file;
    });
    const { overrides } = this;
    const expected = [...changes].filter(([variable]) => !(keepsOverrides && overrides.has(variable)));
    return new MachineConfig(this.#named, this.#unit, files).#verify(expected);
  }

  /** Replaces the named file by one that describes another member or proxy. */
  replace(text: string): Promise<MachineConfig> {
    const bytes = Buffer.from(text);
    const replaced = this.withFile(this.#named, bytes);
    if (replaced.path !== this.#named) {
      const advice = "remove the name and the URLs from that file first";
      throw new AdminError(`${replaced.path} describes a member or proxy, and overrides ${this.#named}: ${advice}`);
    }
    return replaced.#verify([...parseConf(bytes)].filter(([variable]) => identifying.test(variable)));
  }

  withFile(path: string, bytes: Buffer): MachineConfig {
    if (!this.reads(path)) {
      throw new AdminError(`the service does not read ${path}: add EnvironmentFile=-${path} to its unit`);
    }
    const files = this.#files.map((file) => (file.path === path ? { ...file, bytes } : file));
    return new MachineConfig(this.#named, this.#unit, files);
  }

  /**
   * @param keepsOldAt - The time for the names of copies of edited files. By default, no copy is kept.
   * @returns the paths of the copies
   */
  async write({ keepsOldAt }: { readonly keepsOldAt?: Date } = {}): Promise<string[]> {
    // The operator may have edited a file while a command waited.
    for (const { path, stored } of this.changed) {
      if ((await loadFile(path)).stored.equals(stored)) continue;
      throw new AdminError(`${path} has changed meanwhile: run this command again`);
    }
    const copies: string[] = [];
    for (const { path, bytes, stored } of this.changed) {
      const copy = await writeConf(path, bytes, { keepsOldAt: isEdited(stored) ? keepsOldAt : undefined });
      if (copy !== undefined) copies.push(copy);
      recordChange(`${path} is written`);
    }
    return copies;
  }

  /** Undoes `write` for each file that still has the new content. @returns a description, if there was such a file */
  async revert(): Promise<string | undefined> {
    const paths: string[] = [];
    for (const { path, bytes, stored } of this.changed.toReversed()) {
      if (!(await loadFile(path)).stored.equals(bytes)) continue;
      await writeConf(path, stored);
      paths.push(path);
    }
    return paths.length === 0 ? undefined : `restored ${paths.join(" and ")}`;
  }

  get #mainIndex(): number {
    const { path } = this;
    return this.#files.findIndex((file) => file.path === path);
  }

  #find(path: string): SettingsFile | undefined {
    return this.#files.find((file) => file.path === path);
  }

  /** Throws unless etcd would get these values. */
  async #verify(expected: readonly (readonly [string, string])[]): Promise<MachineConfig> {
    this.requireReadable();
    if (this.#unit.words === undefined) {
      throw new AdminError(`${computedSettings.text}: ${computedSettings.remedy}`);
    }
    // Invalid values are left to `etcd --check-config`.
    const provenance = (await this.resolve()).resolution?.provenance;
    for (const [variable, value] of expected) {
      const name = settingByVariable.get(variable)?.name;
      if (name === undefined || provenance === undefined) continue;
      const { given, source } = provenance[name];
      const isUnset = source.kind === "default" || variable === "ETCD_NAME";
      if (given === redactValue(name, value) || (value === "" && isUnset)) continue;
      const reason =
        source.kind === "default" ? "etcd reads no file of variables" : `etcd gets it from ${describeSource(source)}`;
      throw new AdminError(
        `cannot change ${variable}: ${reason}; keep it as a variable in a file that the service reads`,
      );
    }
    return this;
  }
}

/** A file that no unit reads is passed to etcd with --config-file. */
async function findUnit(file: string): Promise<FoundUnit> {
  const name = findUnitName(file);
  const hasYaml = !isUnitFile(file) && isYaml(await loadFile(file));
  const unit = name === undefined || (hasYaml && name !== "etcd") ? undefined : await readUnit(name);
  if (unit !== undefined) return unit;
  if (isUnitFile(file)) throw new AdminError(`systemd has no unit ${name}.service, or cannot be queried`);
  if (name === "etcd" && !hasYaml) {
    const hiddenAt = "/etc/systemd/system/etcd.service";
    const isHidden = !isRoot() && (await pathExists("/run/systemd/system")) && (await pathExists(hiddenAt));
    return isHidden ? { ...packagedUnit, hiddenAt } : packagedUnit;
  }
  const variables = new Map(Object.entries(listInstanceVariables(file))).set("FILE", file);
  return { variables, files: [], words: ["--config-file=$FILE"] };
}

/** Expands the wildcards of EnvironmentFile=, and the `~` of WorkingDirectory=. */
async function expandUnit(unit: FoundUnit): Promise<FoundUnit> {
  if (unit.properties === undefined) return unit;
  const expand = async (path: string) => (/[*?[]/.test(path) ? (await Array.fromAsync(glob(path))).sort() : [path]);
  // systemd prints "!" before a directory that may be missing.
  const named = unit.properties.get("WorkingDirectory")?.replace(/^[-!]/, "");
  const workingDirectory = (named === "~" ? (await findAccountOf(unit))?.home : named) || "/";
  return { ...unit, files: (await Promise.all(unit.files.map(expand))).flat(), workingDirectory };
}

function findAccountOf({ properties }: ServiceUnit): Promise<Account | undefined> {
  const groups = ["Group", "SupplementaryGroups"].flatMap((name) => properties?.get(name)?.split(" ") ?? []);
  return findUnitAccount(properties?.get("User") ?? "", groups);
}

function locate(path: string, { workingDirectory }: FoundUnit): string {
  return path === "" || isAbsolute(path) || workingDirectory === undefined ? path : join(workingDirectory, path);
}

async function loadFile(path: string): Promise<SettingsFile> {
  const found = await readFile(path).catch((error: NodeJS.ErrnoException) => error);
  if (!(found instanceof Error)) return { path, bytes: found, stored: found };
  const bytes = Buffer.alloc(0);
  return { path, bytes, stored: bytes, ...(found.code === "ENOENT" ? { isMissing: true } : { readError: found }) };
}

function isEdited(bytes: Buffer | undefined): boolean {
  return bytes !== undefined && bytes.length > 0 && bytes.toString() !== shippedConf();
}

function isYaml({ path, bytes }: SettingsFile): boolean {
  return isYamlFile(decodeServiceFile(path, bytes));
}

function listVariables(files: readonly SettingsFile[]): ConfValues {
  return new Map(files.flatMap(({ bytes }) => [...parseConf(bytes)]).filter(([name]) => /^\w+$/.test(name)));
}

/** Reads the settings, and changes them in memory. @throws {AdminError} if a change would have no effect */
export async function editSettings(settingsFile: string, changes: ConfValues): Promise<MachineConfig> {
  return (await MachineConfig.read(settingsFile)).edit(changes);
}
