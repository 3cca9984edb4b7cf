// Output of a tool that runs once: until it reports success there may be nothing, or something recognisably unfinished;
// after that it has to be complete.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../../../support/command.ts";
import type { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { RecordedDirectory } from "../recorder/recorder.ts";
import { monotonicMs } from "../recorder/trace.ts";
import type { Recording, Workbench } from "../workload.ts";
import { checkAlone, doesNotStart, startAlone } from "./lone-member.ts";
import type { Server } from "./server.ts";

const writes = 300;
const lease = 7n;

interface FillOptions {
  /** The programs of upstream etcd, or those under test. */
  readonly bin: string;
  readonly history: History;
  readonly flags?: readonly string[];
  readonly valueBytesMax?: number;
}

/** An unrecorded member with data of all kinds. */
export async function filledMember(
  { scratch, random }: Workbench,
  { bin, history, flags = [], valueBytesMax = 10_000 }: FillOptions,
): Promise<Server & { readonly dataDir: string }> {
  const dataDir = join(scratch, "source");
  const server = await startAlone({ bin, dataDir, flags });
  const writer = new Writer(history, { name: "writer", random, valueBytesMax });
  await writer.lease(server.client, lease);
  await writer.write(server.client, writes);
  return Object.assign(server, { dataDir });
}

/** @throws {Error} With the tool's message, if it fails */
export async function runTool(
  program: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { exit, stderr } = await runCommand(program, args, { env });
  if (exit !== 0) throw new Error(`${program} ${args.join(" ")}: exit ${exit}: ${stderr}`);
}

/** Records a command that creates a data directory with everything in the history. */
export async function recordCreation(
  { bin, recorder, scratch }: Workbench,
  { history, args }: { history: History; args(dataDir: string): readonly string[] },
): Promise<Recording> {
  const made = new RecordedDirectory(recorder, join(scratch, "made"));
  await runTool(join(bin, "etcdutl"), args(join(made.path, "data")), made.env);
  const doneMs = monotonicMs();
  return {
    directories: [made],
    moments: [doneMs],
    async check([path], cutMs) {
      const dataDir = join(path!, "data");
      const mayBeUnfinished = cutMs < doneMs;
      if (mayBeUnfinished && isNothing(dataDir)) return [];
      const cut = { history, cutMs: Number.POSITIVE_INFINITY };
      const problems = await checkAlone(dataDir, { bin, flags: [], ...cut });
      const isRejected = problems.some((problem) => problem.startsWith(doesNotStart));
      return mayBeUnfinished && isRejected ? [] : problems;
    },
  };
}

function isNothing(directory: string): boolean {
  return !existsSync(directory) || readdirSync(directory).length === 0;
}
