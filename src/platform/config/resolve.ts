import { ConfigError } from "./config-error.ts";
import { type DeriveOptions, derive } from "./derive.ts";
import { helpText } from "./help.ts";
import { findLeftoverSyntax } from "./leftovers.ts";
import { merge, parseGiven } from "./merge.ts";
import { dataDirsOfFile, type NamedDataDir, namedDataDirs } from "./named-data-dirs.ts";
import { type ReadFile, readConfigFile } from "./readers/config-file.ts";
import { readCommandLine } from "./readers/flags.ts";
import type { ConfigWarning, GivenValue, ParsedSource } from "./readers/parsed-source.ts";
import { readEnvironment } from "./readers/variables.ts";
import { noEffectWarnings } from "./rules/no-effect.ts";
import type { Resolved } from "./rules/rule.ts";
import { validate } from "./rules/validate.ts";
import type { Provenance, Settings } from "./settings.ts";
import { describeSource } from "./source.ts";
import type { Setting } from "./table/setting.ts";
import { findRow, settingNames, settingsTable } from "./table/settings-table.ts";
import type { CheckForm } from "./values/check-form.ts";
import { versionText } from "./version.ts";

export interface SettingsInput extends DeriveOptions {
  /** The arguments after the program's own name. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Called at most once, for the file in config-file. */
  readonly readFile: ReadFile;
  /** For `checkSettings`: the settings with other names keep their defaults, whatever is given for them. */
  readonly only?: RegExp | undefined;
}

export interface RunResolution {
  readonly kind: "run";
  readonly settings: Settings;
  readonly provenance: Provenance;
  /** The warnings to log, in the order in which they were found. */
  readonly warnings: readonly ConfigWarning[];
  /** Other data directories that were named. */
  readonly otherDataDirs: readonly NamedDataDir[];
}

/** What the command line requests. The texts go to standard output, with exit code 0. */
export type Resolution =
  | RunResolution
  | { readonly kind: "help"; readonly text: string }
  | { readonly kind: "version"; readonly text: string }
  /** The caller should check the settings with `checkSettings` instead of starting a member. */
  | { readonly kind: "check"; readonly form: Exclude<CheckForm, "off"> };

const nothing: ParsedSource = { givens: [], warnings: [] };

/**
 * Determines every setting. The precedence, from highest to lowest, is flag, file, environment and default.
 * @throws {ConfigError} For the first error, with etcd's exit code.
 */
export async function resolveSettings(input: SettingsInput): Promise<Resolution> {
  const commandLine = readCommandLine(input.argv);
  if (commandLine.kind === "help") return { kind: "help", text: helpText() };
  const version = commandLine.givens.findLast((given) => given.setting === "printVersion");
  if (version !== undefined && parseGiven(version) === true) {
    return { kind: "version", text: versionText() };
  }
  const form = parseCheckForm(commandLine);
  if (form !== "off") return { kind: "check", form };
  const { resolution, errors } = resolveSources(await readSources(commandLine, input), input);
  if (errors[0] !== undefined) throw errors[0];
  return resolution;
}

/**
 * The data directory that upstream etcd would use. Other settings are not validated, since upstream may accept them.
 * @returns undefined if the settings start no member, or request an import
 * @throws {ConfigError} if a source cannot be read
 */
export async function resolveUpstreamDataDir(input: SettingsInput): Promise<string | undefined> {
  const commandLine = readCommandLine(input.argv);
  if (commandLine.kind === "help" || parseCheckForm(commandLine) !== "off") return undefined;
  const sources = await readSources(commandLine, input);
  const all = collectGivens(sources);
  const switches = ["printVersion", "importUpstreamData"].map((name) => all.findLast((one) => one.setting === name));
  if (switches.some((given) => given !== undefined && parseGiven(given) === true)) return undefined;
  // With a configuration file, upstream ignores all flags and variables.
  const givens = sources.file === nothing ? all : sources.file.givens;
  const read = (name: string) => givens.findLast(({ setting }) => setting === name)?.text;
  return read("dataDir") || `${read("name") || "default"}.etcd`;
}

function parseCheckForm({ givens }: ParsedSource): CheckForm {
  const given = givens.findLast(({ setting }) => setting === "checkConfig");
  if (given === undefined) return "off";
  parseGiven(given);
  return settingsTable.checkConfig.kind.parse(given.text);
}

/** The result of a check of settings without a start. */
export interface SettingsCheck {
  /** Any one of these errors prevents the member from starting. */
  readonly errors: readonly ConfigError[];
  readonly warnings: readonly ConfigWarning[];
  /** Absent if values are invalid, as nothing can be determined then. */
  readonly resolution: RunResolution | undefined;
}

/**
 * Like `resolveSettings`, but collects errors instead of throwing the first. It reports all invalid values or, if there
 * are none, all contradictions between settings.
 * @param environment - The variables to use instead of the process environment.
 */
export async function checkSettings(
  input: SettingsInput,
  environment: ParsedSource = readEnvironment(input.env),
): Promise<SettingsCheck> {
  try {
    const commandLine = readCommandLine(input.argv);
    const given = commandLine.kind === "help" ? nothing : commandLine;
    const sources = selectSettings(await readSources(given, input, environment), input.only);
    const errors = collectGivens(sources).flatMap((one) => catchConfigError(() => parseGiven(one)));
    const { file, environment: variables } = sources;
    const warnings = [...given.warnings, ...variables.warnings, ...file.warnings];
    if (errors.length > 0) return { errors, warnings, resolution: undefined };
    const result = resolveSources(sources, input);
    return { ...result, warnings: result.resolution.warnings };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { errors: [error], warnings: environment.warnings, resolution: undefined };
  }
}

function selectSettings(sources: Sources, only: RegExp | undefined): Sources {
  if (only === undefined) return sources;
  const select = (source: ParsedSource) => ({
    ...source,
    givens: source.givens.filter(({ setting }) => only.test(setting)),
  });
  const { file, environment, commandLine } = sources;
  return { ...sources, file: select(file), environment: select(environment), commandLine: select(commandLine) };
}

function catchConfigError(parse: () => void): ConfigError[] {
  try {
    parse();
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return [error];
    throw error;
  }
}

interface Sources {
  readonly file: ParsedSource;
  readonly environment: ParsedSource;
  readonly commandLine: ParsedSource;
  readonly dataDirs: readonly NamedDataDir[];
}

/** Lists the given values of all sources, from lowest to highest precedence. */
function collectGivens({ environment, file, commandLine }: Omit<Sources, "dataDirs">): GivenValue[] {
  const fileGivens = file.givens.filter(({ setting }) => setting !== "configFile");
  return [...environment.givens, ...fileGivens, ...commandLine.givens];
}

/**
 * Drops, with a warning, environment variables that are invalid or contradict the configuration file. Upstream ignores
 * all variables when it has a file, so they must not prevent a start here. Security and auth variables are never
 * dropped.
 */
function dropConflictingVariables(sources: Sources): ParsedSource {
  let { environment } = sources;
  const firstError = (givens: readonly GivenValue[]) =>
    findErrors({ ...sources, environment: { ...environment, givens } })[0]?.message;
  for (;;) {
    const { givens } = environment;
    const mistake = firstError(givens);
    if (mistake === undefined) return environment;
    const conflicting = givens.find(
      (given) => !isSecuritySetting(given) && firstError(without(givens, given)) !== mistake,
    );
    if (conflicting === undefined) return environment;
    const warning = {
      message: "ignored a variable that conflicts with the configuration file",
      fields: { from: describeSource(conflicting.source), mistake },
    };
    environment = { givens: without(givens, conflicting), warnings: [...environment.warnings, warning] };
  }
}

function without(givens: readonly GivenValue[], one: GivenValue): GivenValue[] {
  return givens.filter((given) => given !== one);
}

function isSecuritySetting({ setting }: GivenValue): boolean {
  return ["security", "auth"].includes(findRow(setting).group);
}

function findErrors(sources: Sources): readonly ConfigError[] {
  let errors: readonly ConfigError[] = [];
  const thrown = catchConfigError(() => {
    errors = resolveSources(sources, {}).errors;
  });
  return [...thrown, ...errors];
}

async function readSources(
  commandLine: ParsedSource,
  { env, readFile }: SettingsInput,
  environment = readEnvironment(env),
): Promise<Sources> {
  const given = [...environment.givens, ...commandLine.givens];
  const configFile = given.findLast(({ setting }) => setting === "configFile");
  if (configFile === undefined || configFile.text === "") {
    return { file: nothing, environment, commandLine, dataDirs: namedDataDirs(given) };
  }
  const file = await readConfigFile(configFile, readFile);
  const dataDirs = [...dataDirsOfFile(file, configFile.text), ...namedDataDirs(given)];
  const sources = { file, environment, commandLine, dataDirs };
  return { ...sources, environment: dropConflictingVariables(sources) };
}

interface ResolvedSources {
  readonly resolution: RunResolution;
  readonly errors: readonly ConfigError[];
}

function resolveSources(sources: Sources, options: DeriveOptions): ResolvedSources {
  const { file, environment, commandLine, dataDirs } = sources;
  const merged = merge(collectGivens(sources));
  const { settings, warnings } = derive(merged, options);
  const { provenance } = merged;
  const resolved = { settings, provenance };
  return {
    errors: validate(resolved),
    resolution: {
      kind: "run",
      ...resolved,
      warnings: [
        ...commandLine.warnings,
        ...environment.warnings,
        ...file.warnings,
        ...nestedFileWarnings(file),
        ...merged.warnings,
        ...warnings,
        ...noEffectWarnings(resolved),
        ...suspiciousValueWarnings(resolved),
      ],
      otherDataDirs: dataDirs.filter(({ path }) => path !== settings.dataDir),
    },
  };
}

function nestedFileWarnings(file: ParsedSource): ConfigWarning[] {
  return file.givens
    .filter(({ setting }) => setting === "configFile")
    .map(({ text }) => ({ message: "ignored config-file inside a configuration file", fields: { given: text } }));
}

/** Warns about values that may be intended but are probably errors, and says how they are understood. */
function suspiciousValueWarnings({ provenance }: Resolved): ConfigWarning[] {
  return settingNames.flatMap((name) => {
    const { flag, given, source } = provenance[name];
    const hint = source.kind === "default" ? undefined : describeSuspiciousValue(given, findRow(name));
    if (hint === undefined) return [];
    return [{ message: hint, fields: { setting: flag, given, from: describeSource(source) } }];
  });
}

function describeSuspiciousValue(given: string, { kind, zeroMeans = "0" }: Setting<unknown>): string | undefined {
  // In any other kind of value, leftover syntax is an error.
  if (kind.name === "text") return findLeftoverSyntax(given);
  const isNegative = kind.name === "duration" && given.startsWith("-");
  return isNegative ? `a negative duration is treated as ${zeroMeans}` : undefined;
}
