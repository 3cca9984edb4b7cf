import {
  type ConfigError,
  locateInFiles,
  readUnitFiles,
  serviceFiles,
  type UnitEnvironment,
} from "../../platform/config/index.ts";
import { isJournal, priorities, RealClock } from "../../platform/host/index.ts";
import { configErrorExitCode, FailedStarts } from "../../server/process/index.ts";

const hints = {
  service: "Run etcd --check-config to check all settings of the service.",
  program: "Run etcd --help for all settings.",
} as const;

/**
 * Writes the report to standard error.
 * @param isTransient - the settings are consistent, but conflict with external state that may change
 * @returns the exit code
 */
export async function reportConfigError(
  error: ConfigError,
  environment: UnitEnvironment,
  isTransient: boolean,
): Promise<number> {
  process.stderr.write(await formatConfigError(error, environment));
  const isUnit = (await readUnitFiles(environment)).length > 0;
  if (isTransient || !isUnit) return error.exitCode;
  const { env } = environment;
  new FailedStarts({ clock: new RealClock(), env }).add(error.message);
  return configErrorExitCode;
}

/**
 * The report for settings that prevent a start. Under the appliance's units, it names the file with the error, and
 * its lines in the journal have a priority.
 */
export async function formatConfigError(error: ConfigError, environment: UnitEnvironment): Promise<string> {
  const files = await readUnitFiles(environment);
  const isService = files.some(({ path }) => serviceFiles.includes(path));
  const lines = [locateInFiles(error, files).message, hints[isService ? "service" : "program"]];
  const priority = isJournal(2, environment.env.JOURNAL_STREAM) ? `<${priorities.error}>` : "";
  return lines.map((line) => `${priority}${line}\n`).join("");
}
