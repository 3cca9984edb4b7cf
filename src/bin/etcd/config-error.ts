import { type ConfigError, placedInFiles, serviceFiles } from "../../platform/config/index.ts";
import { isJournal, priorities, RealClock } from "../../platform/host/index.ts";
import {
  type Environment,
  FailedStarts,
  readSettingsFiles,
  wrongSettingsExitCode,
} from "../../server/service/index.ts";

const hints = {
  service: "Run etcd --check-config to check all settings of the service.",
  program: "Run etcd --help for all settings.",
} as const;

/**
 * Writes the report to standard error.
 * @param canHeal - the settings are consistent, but conflict with external state that may change
 * @returns the exit code
 */
export async function reportMistake(error: ConfigError, surroundings: Environment, canHeal: boolean): Promise<number> {
  process.stderr.write(await settingsMistake(error, surroundings));
  const isUnit = (await readSettingsFiles(surroundings)).length > 0;
  if (canHeal || !isUnit) return error.exitCode;
  const { env } = surroundings;
  new FailedStarts({ clock: new RealClock(), env }).add(error.message);
  return wrongSettingsExitCode;
}

/**
 * The report for settings that prevent a start. Under the appliance's units, it names the file with the error, and
 * its lines in the journal have a priority.
 */
export async function settingsMistake(error: ConfigError, surroundings: Environment): Promise<string> {
  const files = await readSettingsFiles(surroundings);
  const isService = files.some(({ path }) => serviceFiles.includes(path));
  const lines = [placedInFiles(error, files).message, hints[isService ? "service" : "program"]];
  const priority = isJournal(2, surroundings.env.JOURNAL_STREAM) ? `<${priorities.error}>` : "";
  return lines.map((line) => `${priority}${line}\n`).join("");
}
