import { formatHexId } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  openOutcome,
  ProgressLine,
} from "../../platform/cli/index.ts";
import { actAs, findOwner } from "../../platform/host/index.ts";
import {
  checkImportSource,
  computeOrigin,
  exportMember,
  findDataOwner,
  hasOrigin,
  importAsOwner,
  importMember,
  isVacant,
  lockExportSource,
  type MemberImport,
  type MemberTools,
  type MovedMember,
  memberTools,
  rejectLinksIn,
} from "../../store/datadir/index.ts";
import {
  fillAsOwner,
  isOccupied,
  isReplacementUnfinished,
  listPinned,
  type MemberLocation,
  memberPaths,
} from "../../store/datadir/layout/index.ts";
import { asCliError } from "./output.ts";

export async function runImport(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const hasTarget = flags.text("data-dir") !== "";
  if (!flags.bool("in-place")) {
    if (!hasTarget) throw new CliError(exitCodes.error, 'required flag(s) "data-dir" not set');
    return runMove(invocation, { word: "import", check: checkImportSource, move: importMember });
  }
  if (args.length !== 1 || hasTarget) throw badArguments("--in-place requires exactly one argument, and no --data-dir");
  await convert({ dataDir: args[0]!, walDir: flags.text("wal-dir") }, invocation).catch(asCliError);
}

async function convert(location: MemberLocation, invocation: CliInvocation): Promise<void> {
  const { dataDir, walDir } = location;
  const outcome = openOutcome(invocation);
  if ((await isOccupied(memberPaths(dataDir).store)) && !(await isReplacementUnfinished(dataDir))) {
    outcome.reporter.info(`Nothing was changed: ${dataDir} already holds a member of this etcd.`);
    return outcome.finish(false, { dataDir });
  }
  if (outcome.isDryRun) {
    await checkImportSource({ from: dataDir, walDir });
    outcome.reporter.info(`Would import ${dataDir}. Nothing was changed: this was a dry run.`);
    return outcome.finish(true, { dataDir });
  }
  const importing = importAsOwner(location, memberTools(invocation.io));
  const { moved, keptAt } = await new ProgressLine(invocation.io).during(() => "importing", importing);
  outcome.reporter.info(describe(`imported ${dataDir}`, moved));
  outcome.reporter.info(`the original is kept at ${keptAt.join(" and ")}`);
  outcome.finish(true, { dataDir, ...toJsonFields(moved), keptAt });
}

export async function runExport(invocation: CliInvocation): Promise<void> {
  const text = invocation.flags.text("target-version");
  const targetVersion = text === "" ? undefined : parseTargetVersion(text);
  await runMove(invocation, {
    word: "export",
    targetVersion,
    check: async ({ from }, tools) => (await lockExportSource(from, tools)).release(),
    move: (paths, tools) => exportMember({ ...paths, targetVersion }, tools),
  });
}

/** @throws {CliError} */
function parseTargetVersion(text: string): string {
  if (/^3\.[4-9]$/.test(text)) return `${text}.0`;
  const reason = `wrong target version format, expected "X.Y" from "3.4" on, got ${JSON.stringify(text)}`;
  throw badArguments(reason);
}

// The commands that move a member between upstream etcd and the appliance.

interface Move {
  readonly word: "import" | "export";
  readonly targetVersion?: string | undefined;
  /**
   * Validates the source in a dry run.
   * @throws {Error} if `move` would reject the source
   */
  check(paths: MemberImport, tools: MemberTools): Promise<void>;
  move(paths: MemberImport, tools: MemberTools): Promise<MovedMember>;
}

/** Moves the member in the operand to `--data-dir`, and reports the result. @throws {CliError} */
async function runMove(invocation: CliInvocation, { word, targetVersion = "same", check, move }: Move): Promise<void> {
  const { args, flags, io } = invocation;
  const [from] = args;
  if (from === undefined || args.length > 1) {
    throw badArguments(`${word} requires exactly one argument`);
  }
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  const [to, walDir] = [flags.text("data-dir"), flags.text("wal-dir")];
  const [paths, tools] = [{ from, walDir, to }, memberTools(io)];
  // Errors are ignored here, because the move itself reports why a source cannot be read.
  const findOrigin = () => computeOrigin({ dataDir: from, walDir }, `${word} ${targetVersion}`).catch(() => undefined);
  if (!(await isVacant(to))) {
    const origin = await asSourceOwner(paths, findOrigin).catch(asCliError);
    if (origin === undefined || !(await hasOrigin(to, origin))) {
      throw new CliError(exitCodes.error, `data-dir ${JSON.stringify(to)} not empty or could not be read`);
    }
    reporter.info(`Nothing was changed: ${from} is already ${word}ed to ${to}.`);
    return finish(false, { dataDir: to });
  }
  if (isDryRun) {
    await asSourceOwner(paths, () => check(paths, tools)).catch(asCliError);
    reporter.info(`Would ${word} ${from} to ${to}. Nothing was changed: this was a dry run.`);
    return finish(true, { dataDir: to });
  }
  const moved = await asCommonOwner(paths, async () => move({ ...paths, origin: await findOrigin() }, tools)).catch(
    asCliError,
  );
  reporter.info(describe(`${word}ed ${from} to ${to}`, moved));
  finish(true, { dataDir: to, ...toJsonFields(moved) });
}

async function asSourceOwner<T>({ from, walDir }: MemberImport, work: () => Promise<T>): Promise<T> {
  const owner = await findDataOwner(from);
  if (owner === undefined) await rejectLinksIn(from, walDir);
  return actAs(owner, work);
}

/** Root switches to the data's owner if that user also owns the target. Otherwise only root can access both. */
async function asCommonOwner<T>({ from, walDir, to }: MemberImport, work: () => Promise<T>): Promise<T> {
  const [source, target] = [await findDataOwner(from), await findOwner(to)];
  if (source !== undefined && source.uid === target?.uid) return fillAsOwner([to, ...(await listPinned(to))], work);
  await rejectLinksIn(from, walDir, to);
  return work();
}

function describe(what: string, moved: MovedMember): string {
  return [
    `${what}: member ${formatHexId(moved.memberId)} of cluster ${formatHexId(moved.clusterId)} (${moved.memberNames.join(", ")})`,
    `store: revision ${moved.revision}, compacted at ${moved.compactRevision}, hash ${moved.hash}, the same on both sides; up to index ${moved.storeIndex}`,
    `log: up to index ${moved.lastIndex}`,
  ].join("\n");
}

function toJsonFields({ memberId, clusterId, revision, hash }: MovedMember): object {
  return { memberId: formatHexId(memberId), clusterId: formatHexId(clusterId), revision, hash };
}
