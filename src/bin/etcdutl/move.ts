import { formatHexId } from "../../platform/base/index.ts";
import { badArguments, CliError, type CliInvocation, type CliIo, exitCodes } from "../../platform/cli/index.ts";
import { actAs, fillAsOwner, findOwner, listPinned, type MemberLocation } from "../../platform/host/index.ts";
import {
  acquireDataDir,
  exportMember,
  findDataOwner,
  importInPlace,
  importMember,
  isVacant,
  type MemberImport,
  type MemberTools,
  type MovedMember,
  memberTools,
  rejectLinksIn,
} from "../../store/datadir/index.ts";
import { asCliError } from "./output.ts";

export async function runImport(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const hasTarget = flags.text("data-dir") !== "";
  if (!flags.bool("in-place")) {
    if (!hasTarget) throw new CliError(exitCodes.error, 'required flag(s) "data-dir" not set');
    return runMove(invocation, "import", importMember);
  }
  if (args.length !== 1 || hasTarget) throw badArguments("--in-place requires exactly one argument, and no --data-dir");
  await convert({ dataDir: args[0]!, walDir: flags.text("wal-dir") }, io).catch(asCliError);
}

async function convert(location: MemberLocation, io: CliIo): Promise<void> {
  const { dataDir, walDir } = location;
  const tools = memberTools(io);
  const owner = await findDataOwner(dataDir);
  if (owner === undefined) await rejectLinksIn(walDir);
  const { moved, keptAt } = await actAs(owner, async () => {
    const lock = await acquireDataDir(dataDir, tools);
    return importInPlace({ ...location, onlyStartable: true }, tools).finally(() => lock.release());
  });
  describe(io, `imported ${dataDir}`, moved);
  io.stdout.write(`the original is kept at ${keptAt.join(" and ")}\n`);
}

export async function runExport(invocation: CliInvocation): Promise<void> {
  const text = invocation.flags.text("target-version");
  const targetVersion = text === "" ? undefined : parseTargetVersion(text);
  await runMove(invocation, "export", (from, tools) => exportMember({ ...from, targetVersion }, tools));
}

/** @throws {CliError} */
function parseTargetVersion(text: string): string {
  if (/^3\.[4-9]$/.test(text)) return `${text}.0`;
  const reason = `wrong target version format, expected "X.Y" from "3.4" on, got ${JSON.stringify(text)}`;
  throw badArguments(reason);
}

// The commands that move a member between upstream etcd and the appliance.

type Move = (from: MemberImport, tools: MemberTools) => Promise<MovedMember>;

/** Moves the member in the operand to `--data-dir`, and reports the result. @throws {CliError} */
async function runMove(invocation: CliInvocation, word: string, move: Move): Promise<void> {
  const { args, flags, io } = invocation;
  const [from] = args;
  if (from === undefined || args.length > 1) {
    throw badArguments(`${word} requires exactly one argument`);
  }
  const to = flags.text("data-dir");
  if (!(await isVacant(to))) {
    throw new CliError(exitCodes.error, `data-dir ${JSON.stringify(to)} not empty or could not be read`);
  }
  const tools = memberTools(io);
  const paths = { from, walDir: flags.text("wal-dir"), to };
  const moved = await asCommonOwner(paths, () => move(paths, tools)).catch(asCliError);
  describe(io, `${word}ed ${from} to ${to}`, moved);
}

/** Root switches to the data's owner if that user also owns the target. Otherwise only root can access both. */
async function asCommonOwner<T>({ from, walDir, to }: MemberImport, work: () => Promise<T>): Promise<T> {
  const [source, target] = [await findDataOwner(from), await findOwner(to)];
  if (source !== undefined && source.uid === target?.uid) return fillAsOwner([to, ...(await listPinned(to))], work);
  await rejectLinksIn(from, walDir, to);
  return work();
}

function describe(io: CliIo, what: string, moved: MovedMember): void {
  const lines = [
    `${what}: member ${formatHexId(moved.memberId)} of cluster ${formatHexId(moved.clusterId)} (${moved.memberNames.join(", ")})`,
    `store: revision ${moved.revision}, compacted at ${moved.compactRevision}, hash ${moved.hash}, the same on both sides; up to index ${moved.storeIndex}`,
    `log: up to index ${moved.lastIndex}`,
  ];
  for (const line of lines) io.stdout.write(`${line}\n`);
}
