import { applyUndo, type Difference, describeReverted, planUndo } from "../../admin/restore/undo.ts";
import { shellQuote } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, goQuote, openOutcome, unsupported } from "../../platform/cli/index.ts";
import { loadCommandConfig, withClientFor } from "./connection.ts";
import { confirm, describeTime, readBackupLookup, readRestoreTarget } from "./restore-options.ts";

/** Lines of the difference that are shown. */
const shownKeysMax = 100;
const shownValueChars = 60;

/** Reverts a key or a prefix to an earlier state. */
export async function undo(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const [name, ...others] = args;
  if (name === undefined || others.length > 0) {
    throw badArguments("undo command needs one key, or --prefix and one prefix");
  }
  const isPrefix = flags.bool("prefix");
  const key = Buffer.from(name);
  const setting = await loadCommandConfig(invocation);
  // A compacted revision is expected here, so failed attempts are not logged.
  const clientOptions = { ...setting.clientOptions, onFailedAttempt() {} };
  await withClientFor({ ...setting, clientOptions }, async (connection) => {
    const { format } = connection.output;
    if (format !== "simple" && format !== "json") throw unsupported(format);
    const outcome = openOutcome(invocation);
    const print = outcome.reporter.info;
    const target = readRestoreTarget(invocation);
    if (target?.kind === "time") print(`Time: ${describeTime(target)}`);
    const { revision, currentRevision, backupPath, differences } = await planUndo(connection, {
      key,
      isPrefix,
      target,
      lookup: readBackupLookup(invocation),
      storeLog: io.stderr,
    });
    const finish = (line: string): void => {
      print(line);
      outcome.finish(differences.length > 0, { revision, currentRevision, keys: differences.length });
    };
    if (differences.length === 0)
      return finish(`Nothing to undo: ${goQuote(key)} is as it was at revision ${revision}`);
    print(`As of revision ${revision}, from ${backupPath ?? "the cluster's history"}:`);
    for (const difference of differences.slice(0, shownKeysMax)) print(formatDifference(difference));
    const rest = differences.length - shownKeysMax;
    if (rest > 0) print(`and ${rest} more`);
    if (outcome.isDryRun) return finish("Nothing was changed: this was a dry run.");
    await confirm(invocation, "Write this?");
    await applyUndo(connection, differences);
    const command = `etcdctl undo ${isPrefix ? "--prefix " : ""}${shellQuote(name)} --revision ${currentRevision}`;
    finish(`${describeReverted(differences.length)}. To undo this: ${command}`);
  });
}

/** The line starts with `+` for a key that is recreated, `-` for a deleted key, and `~` for a changed value. */
function formatDifference({ key, before, now }: Difference): string {
  const name = goQuote(key);
  if (before === undefined) return `- ${name} ${shown(now!.value)}`;
  if (now === undefined) return `+ ${name} ${shown(before.value)}`;
  return `~ ${name} ${shown(now.value)} -> ${shown(before.value)}`;
}

function shown(value: Buffer): string {
  if (value.length <= shownValueChars) return goQuote(value);
  return `${goQuote(value.subarray(0, shownValueChars))}... (${value.length} bytes)`;
}
