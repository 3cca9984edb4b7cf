import { type KeyChange, readKeyHistory } from "../../admin/history/key-history.ts";
import { type Writer, Writers } from "../../admin/history/writers.ts";
import { errorMessage, escapeControls } from "../../platform/base/index.ts";
import {
  asciiTable,
  badArguments,
  CliError,
  type CliInvocation,
  type CliIo,
  exitCodes,
  ProgressLine,
  unsupported,
} from "../../platform/cli/index.ts";
import { withClient } from "./connection.ts";
import type { Output } from "./print.ts";

/** Lists the revisions of a key that no compaction has removed, with their writers. */
export async function history(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  const [key, ...others] = args;
  if (key === undefined || others.length > 0) {
    throw badArguments("history command needs one argument as key");
  }
  await withClient(invocation, async ({ client, output, options }) => {
    if (!["simple", "table", "json"].includes(output.format)) throw unsupported(output.format);
    const reading = readKeyHistory({ client, options }, Buffer.from(key));
    const changes = await new ProgressLine(io).during(() => "reading the history", reading);
    const writers = new Writers(changes);
    for (const path of flags.list("audit-log")) await readLines(path, { io, writers });
    print(output, changes, writers);
  });
}

/** @throws {CliError} */
async function readLines(
  path: string,
  { io, writers }: { readonly io: CliIo; readonly writers: Writers },
): Promise<void> {
  if (path === "-") {
    for (;;) {
      const line = await io.stdin.readLine();
      if (line === undefined) return;
      writers.read(line);
    }
  }
  try {
    await writers.readFile(path);
  } catch (error) {
    const text = `cannot read --audit-log: ${errorMessage(error)}`;
    throw new CliError(exitCodes.error, text, { cause: error });
  }
}

function print({ format, text }: Output, changes: readonly KeyChange[], writers: Writers): void {
  if (format === "json") {
    const rows = changes.map((change) => ({ ...change, ...pickWriterFields(writers.of(change)) }));
    text.line(escapeControls(JSON.stringify(rows)));
  } else {
    const rows = changes.map((change) => {
      const writer = writers.of(change);
      const who = writer?.user ?? writer?.certificate ?? writer?.remote ?? "-";
      const { revision, type, bytes } = change;
      return [String(revision), type, String(bytes), who, writer?.time ?? "-"].map(escapeControls);
    });
    if (format === "table") {
      text.raw(asciiTable(["revision", "change", "bytes", "who", "when"], rows));
    } else for (const row of rows) text.line(row.join("\t"));
  }
  text.flush();
}

function pickWriterFields(writer: Writer | undefined): Partial<Writer> {
  if (writer === undefined) return {};
  const { user, certificate, remote, time } = writer;
  return { ...(user && { user }), ...(certificate && { certificate }), remote, time };
}
