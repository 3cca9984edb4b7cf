import { withAuthenticated } from "../../admin/connection.ts";
import { system } from "../../admin/system.ts";
import { applyUndo, describeReverted } from "../../admin/undo/apply-undo.ts";
import { observeUndo } from "../../admin/undo/observe-undo.ts";
import { isWrite, planUndo, type UndoStep } from "../../admin/undo/plan-undo.ts";
import { toBytes } from "../../admin/undo/read-keys.ts";
import { shellQuote } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  goQuote,
  openOutcome,
  ProgressLine,
  unsupported,
} from "../../platform/cli/index.ts";
import { loadCommandConfig } from "./connection.ts";
import { confirm, describeTime, readBackupLookup, readRestoreTarget } from "./restore-options.ts";

/** The limit is per verdict, so that many keys of one cannot hide another. */
const shownKeysMax = 50;
const shownValueChars = 60;

/** In the order of the plan, which begins with what destroys data. */
const verdicts = {
  delete: { field: "deletions", text: "to delete" },
  change: { field: "changes", text: "to change" },
  add: { field: "additions", text: "to add" },
  expired: { field: "expired", text: "left out, because the lease has ended" },
  kept: { field: "kept", text: "kept, because of a later write" },
} as const;
const order = Object.keys(verdicts) as readonly UndoStep["verdict"][];

/** Brings back deleted keys, or reverts a key or a prefix to an earlier state. */
export async function undo(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const [name, ...others] = args;
  if (name === undefined || others.length > 0) {
    throw badArguments("undo command needs one key, or --prefix and one prefix");
  }
  const [key, isPrefix] = [Buffer.from(name), flags.bool("prefix")];
  const setting = await loadCommandConfig(invocation);
  const { format } = setting.output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const outcome = openOutcome(invocation);
  const print = outcome.reporter.info;
  const target = readRestoreTarget(invocation);
  if (target?.kind === "time") print(`Time: ${describeTime(target)}`);
  // A compacted revision is expected here, so failed attempts are not logged.
  const openClient = () => system().openWatchClient({ ...setting.clientOptions, onFailedAttempt() {} });
  await withAuthenticated(setting, openClient, async (client) => {
    const open = { client, options: setting.options };
    const lookup = readBackupLookup(invocation);
    const progress = new ProgressLine(io);
    const observing = observeUndo(open, { key, isPrefix, target, lookup, storeLog: io.stderr });
    const seen = await progress.during(() => "reading the earlier state", observing);
    const { revision, currentRevision, backupPath } = seen;
    const finish = (steps: readonly UndoStep[], line: string): void => {
      print(line);
      const keys = steps.filter(isWrite).length;
      const counts = order.map((verdict) => [verdicts[verdict].field, select(steps, verdict).length]);
      outcome.finish(keys > 0, { revision, currentRevision, keys, ...Object.fromEntries(counts) });
    };
    const planned = planUndo(seen);
    if (planned.length === 0) {
      const state = seen.overwrites ? `${goQuote(key)} is as it was` : "the deleted keys are as they were";
      return finish(planned, `Nothing to undo: ${state} at revision ${revision}`);
    }
    print(`As of revision ${revision}, from ${backupPath ?? "the cluster's history"}:`);
    for (const line of [...listSteps(planned), countSteps(planned)]) print(line);
    if (!planned.some(isWrite)) return finish(planned, "Nothing to undo: no key can be written back");
    if (outcome.isDryRun) return finish(planned, "Nothing was changed: this was a dry run.");
    await confirm(invocation, "Write this?");
    let status = "writing";
    const onProgress = (text: string): void => {
      status = text;
    };
    const done = await progress.during(() => status, applyUndo(open, planned, { ...seen, onProgress }));
    const deviations = done.filter(({ verdict }, at) => verdict !== planned[at]!.verdict);
    if (deviations.length > 0) for (const line of ["Since the plan:", ...listSteps(deviations)]) print(line);
    const command = `etcdctl undo ${isPrefix ? "--prefix " : ""}${shellQuote(name)} --revision ${currentRevision}`;
    const advice = isPrefix ? "To drop this and all later writes to the prefix" : "To undo this";
    finish(done, `${describeReverted(done.filter(isWrite).length)}. ${advice}: ${command}`);
  });
}

function select(steps: readonly UndoStep[], wanted: UndoStep["verdict"]): UndoStep[] {
  return steps.filter(({ verdict }) => verdict === wanted);
}

function listSteps(steps: readonly UndoStep[]): string[] {
  return order.flatMap((verdict) => {
    const selected = select(steps, verdict);
    const rest = selected.length - shownKeysMax;
    const more = rest > 0 ? [`and ${rest} more ${verdicts[verdict].text}`] : [];
    return [...selected.slice(0, shownKeysMax).map(formatStep), ...more];
  });
}

function countSteps(steps: readonly UndoStep[]): string {
  const counts = order
    .map((verdict) => ({ verdict, count: select(steps, verdict).length }))
    .filter(({ verdict, count }) => count > 0 || isWrite({ verdict }));
  return `Keys: ${counts.map(({ verdict, count }) => `${count} ${verdicts[verdict].text}`).join("; ")}`;
}

function formatStep({ key, verdict, before, now }: UndoStep): string {
  const name = goQuote(toBytes(key));
  if (verdict === "delete") return `- ${name} ${shown(now!.value)}`;
  if (verdict === "add") return `+ ${name} ${shown(before!.value)}`;
  if (verdict !== "change") return `  ${name} is ${verdicts[verdict].text}`;
  const lease = before!.lease === "0" ? ", without its lease" : ", with its former lease";
  return `~ ${name} ${shown(now!.value)} -> ${shown(before!.value)}${before!.lease === now!.lease ? "" : lease}`;
}

function shown(value: string): string {
  const head = goQuote(toBytes(value.slice(0, shownValueChars)));
  return value.length <= shownValueChars ? head : `${head}... (${value.length} bytes)`;
}
