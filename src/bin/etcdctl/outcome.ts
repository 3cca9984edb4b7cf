// The output of the commands that upstream lacks, for people and for configuration management.

import type { Reporter } from "../../admin/reporter.ts";
import { type CliInvocation, parseOutputFormat } from "../../platform/cli/index.ts";
import { createReporter } from "./admin-adapter.ts";

export interface Outcome {
  readonly isJson: boolean;
  readonly isDryRun: boolean;
  /** With `-w json`, all lines go to standard error, so that standard output has only the result. */
  readonly reporter: Reporter;
  /**
   * Prints the result as one JSON object, if `-w json` is given.
   * @param changed - Whether the command has changed something or, with `--dry-run`, would do so.
   */
  finish(changed: boolean, fields?: object): void;
}

/** Call it after `prepare` or `loadCommandConfig`, which apply the variable ETCDCTL_WRITE_OUT. */
export function openOutcome({ flags, io }: CliInvocation): Outcome {
  const isJson = parseOutputFormat(flags) === "json";
  const isDryRun = flags.find("dry-run") !== undefined && flags.bool("dry-run");
  const plain = createReporter(io);
  return {
    isJson,
    isDryRun,
    reporter: isJson ? { info: plain.warn, warn: plain.warn } : plain,
    finish(changed, fields) {
      if (isJson) plain.info(JSON.stringify({ changed, ...(isDryRun && { dryRun: true }), ...fields }));
    },
  };
}
