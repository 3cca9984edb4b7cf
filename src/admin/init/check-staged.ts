// Checks settings before they are installed.

import { formatFinding, sortBySeverity } from "../../platform/base/index.ts";
import { type CheckResult, checkConf } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import type { StagedConf } from "./conf-file.ts";

/** Formats the findings that are not "fine", the most severe first. */
export function formatFindings({ findings }: CheckResult): string[] {
  return sortBySeverity(findings)
    .filter(({ severity }) => severity !== "fine")
    .map(formatFinding);
}

/** No member could start with the settings. The reasons have already been reported. */
export class UnstartableError extends AdminError {}

interface CheckOptions {
  /** The final path of the settings file. */
  readonly settingsFile: string;
  /** Whether certificates have already been written. */
  readonly hasCertificates: boolean;
  readonly env: Environment;
  readonly reporter: Reporter;
}

/**
 * Reports the findings as warnings.
 * @returns the reported findings
 * @throws {UnstartableError}
 */
export async function checkStaged(staged: StagedConf, options: CheckOptions): Promise<readonly string[]> {
  const { env, hasCertificates, reporter, settingsFile } = options;
  const checked = await checkConf(["--config-file", staged.path], env);
  const lines = formatFindings(checked).map((line) => line.replaceAll(staged.path, settingsFile));
  for (const line of lines) reporter.warn(line);
  if (checked.startable) return lines;
  const written = hasCertificates ? "Only certificates were" : "Nothing was";
  const reason = "a member could not start with these settings";
  reporter.warn(
    `${written} written: ${reason}. Use --skip-check to write them anyway, for example for another machine.`,
  );
  throw new UnstartableError(reason);
}
