import { humanBytes } from "../../platform/base/index.ts";
import { badArguments, type CliInvocation, parseOutputFormat } from "../../platform/cli/index.ts";
import { openSnapshot, statusOf } from "../../store/datadir/index.ts";
import { asCliError, printRow } from "./output.ts";

export async function printStatus(invocation: CliInvocation): Promise<void> {
  const [path, ...others] = invocation.args;
  if (path === undefined || others.length > 0) {
    throw badArguments("snapshot status requires exactly one argument");
  }
  const format = parseOutputFormat(invocation.flags);
  const { hash, revision, totalKeys, totalBytes } = await readStatus(path).catch(asCliError);
  printRow(invocation, format, {
    cells: [
      ["hash", hash.toString(16)],
      ["revision", `${revision}`],
      ["total keys", `${totalKeys}`],
      ["total size", humanBytes(totalBytes)],
    ],
    fields: [
      ["Hash", hash],
      ["Revision", revision],
      ["Keys", totalKeys],
      ["Size", totalBytes],
    ],
    json: { hash, revision: Number(revision), totalKey: totalKeys, totalSize: totalBytes },
  });
}

async function readStatus(path: string) {
  const file = await openSnapshot(path);
  try {
    await file.checkSum();
    return await statusOf(file.bolt);
  } finally {
    await file.close();
  }
}

export async function save(): Promise<void> {
  throw badArguments("In order to download snapshot use: `etcdctl snapshot save ...`");
}
