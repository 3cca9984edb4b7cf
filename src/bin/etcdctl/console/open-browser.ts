// Opens the console's link in a browser without revealing its password: every user of the machine can read a command
// line.
import { spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { CliIo } from "../../../platform/cli/index.ts";

/**
 * A failure is only reported, since the user still has the printed link.
 * @returns a function that removes the file with the link
 */
export async function openBrowser(link: string, { stderr }: Pick<CliIo, "stderr">): Promise<() => Promise<void>> {
  const report = ({ message }: Error): void => stderr.write(`cannot open a browser: ${message}\n`);
  const open = (url: string): void => {
    spawn("xdg-open", [url], { stdio: "ignore", detached: true }).on("error", report).unref();
  };
  let directory: string | undefined;
  try {
    if (link.includes("?password=")) {
      // `mkdtemp` creates the directory with mode 700, so other users cannot read the link.
      directory = await mkdtemp(join(tmpdir(), "etcd-console-"));
      const file = join(directory, "console.html");
      await writeFile(file, redirectPage(link), { mode: 0o600 });
      open(pathToFileURL(file).href);
    } else open(link);
  } catch (error) {
    report(error as Error);
  }
  return async () => {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
  };
}

function redirectPage(link: string): string {
  const url = link.replaceAll("&", "&amp;").replaceAll('"', "&quot;");
  return `<!doctype html><meta http-equiv="refresh" content="0; url=${url}">\n`;
}
