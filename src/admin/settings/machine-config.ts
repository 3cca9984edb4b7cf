// The settings that etcd really gets on this machine. Besides the file that a command names, they may come from the
// unit, its drop-ins, further environment files, flags, and a --config-file.

import { readFile } from "node:fs/promises";
import {
  checkSettings,
  decodeServiceFile,
  describeSource,
  packagedUnit,
  readServiceSettings,
  redactValue,
  type ServiceSettings,
  type ServiceUnit,
  type SettingsCheck,
  scanAssignments,
  settingByVariable,
} from "../../platform/config/index.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError, ioFailure } from "../error.ts";
import { findUnitName, listInstanceVariables, readUnit } from "../service.ts";
import { writeConf } from "./conf-file.ts";
import { type ConfValues, editConf, parseConf } from "./edit-conf.ts";
import { shippedConf } from "./shipped-conf.ts";

/** A file with one of these describes the member or proxy. Any other file only tunes it. */
const identifying = /^ETCD_(NAME|INITIAL_ADVERTISE_PEER_URLS|INITIAL_CLUSTER(_STATE)?|PROXY_ENDPOINTS)$/;

interface SettingsFile {
  readonly path: string;
  /** Empty if the file is missing or unreadable. */
  readonly stored: Buffer;
  /** The content after the changes so far. */
  readonly bytes: Buffer;
  readonly readError?: Error;
  readonly isConfigFile?: boolean;
}

/**
 * Immutable: a change returns another instance, and reaches the disk with its `write`. All errors are `AdminError`s.
 */
export class MachineConfig {
  readonly #named: string;
  readonly #unit: ServiceUnit;
  /** From the lowest precedence to the highest. */
  readonly #files: readonly SettingsFile[];

  /** @param given - Replaces the unit that systemd reports. */
  static async read(settingsFile: string, given?: ServiceUnit): Promise<MachineConfig> {
    const unit = given ?? (await findUnit(settingsFile));
    const files = await Promise.all(unit.files.map(loadFile));
    let configFile: SettingsFile | undefined;
    const { argv, environment } = new MachineConfig(settingsFile, unit, files).service;
    const findConfigFile = async (path: string): Promise<Buffer> => {
      configFile = { ...(await loadFile(path)), isConfigFile: true };
      return Buffer.alloc(0);
    };
    await checkSettings({ argv, env: {}, readFile: findConfigFile }, environment);
    const others = files.filter(({ path }) => path !== configFile?.path);
    return new MachineConfig(settingsFile, unit, configFile === undefined ? others : [...others, configFile]);
  }

  private constructor(named: string, unit: ServiceUnit, files: readonly SettingsFile[]) {
    [this.#named, this.#unit, this.#files] = [named, unit, files];
  }

  /** The variables and arguments of the process. */
  get service(): ServiceSettings {
    const files = this.#files.filter(({ path }) => this.#unit.files.includes(path));
    return readServiceSettings(
      files.map(({ path, bytes }) => decodeServiceFile(path, bytes)),
      this.#unit,
    );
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

  resolve(): Promise<SettingsCheck> {
    const { argv, environment } = this.service;
    const read = async (path: string) => this.changed.find((file) => file.path === path)?.bytes ?? readFile(path);
    return checkSettings({ argv, env: {}, readFile: read }, environment);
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
    for (const { path, readError } of this.#files) {
      if (readError !== undefined) throw ioFailure(`cannot read ${path}: ${readError.message}`);
    }
    if (this.#unit.words === undefined) {
      const advice = "let its ExecStart= run etcd itself, with the settings in an EnvironmentFile=";
      throw new AdminError(`cannot tell which settings the service gets, as a script computes them: ${advice}`);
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
async function findUnit(file: string): Promise<ServiceUnit> {
  const name = findUnitName(file);
  if (name === "etcd") return (await readUnit(name)) ?? packagedUnit;
  const instance = name === undefined || isYaml(await loadFile(file)) ? undefined : await readUnit(name);
  const variables = new Map(Object.entries(listInstanceVariables(file))).set("FILE", file);
  return instance ?? { variables, files: [], words: ["--config-file=$FILE"] };
}

async function loadFile(path: string): Promise<SettingsFile> {
  const found = await readFile(path).catch((error: NodeJS.ErrnoException) => error);
  const bytes = found instanceof Error ? Buffer.alloc(0) : found;
  return { path, bytes, stored: bytes, ...(found instanceof Error && found.code !== "ENOENT" && { readError: found }) };
}

function isEdited(bytes: Buffer | undefined): boolean {
  return bytes !== undefined && bytes.length > 0 && bytes.toString() !== shippedConf();
}

function isYaml(file: SettingsFile): boolean {
  return listVariables([file]).size === 0 && /^(\{|[\w"'-]+ *:)/m.test(decodeServiceFile(file.path, file.bytes).text);
}

function listVariables(files: readonly SettingsFile[]): ConfValues {
  return new Map(files.flatMap(({ bytes }) => [...parseConf(bytes)]).filter(([name]) => /^\w+$/.test(name)));
}

/** Reads the settings, and changes them in memory. @throws {AdminError} if a change would have no effect */
export async function editSettings(settingsFile: string, changes: ConfValues): Promise<MachineConfig> {
  return (await MachineConfig.read(settingsFile)).edit(changes);
}
