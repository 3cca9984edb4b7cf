import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { nodeFlags } from "../../platform/base/index.ts";

/**
 * The page's directory. A build has it next to the program; in the source tree it is built on demand.
 * @throws {Error} that says what to do
 */
export async function pageDirectory(): Promise<string> {
  const here = import.meta.dirname;
  const built = join(here, "console");
  if (existsSync(built)) return built;
  const root = join(here, "../../..");
  const directory = join(root, "dist", "console");
  const script = join(root, "scripts", "build", "console-page.ts");
  try {
    await promisify(execFile)(process.execPath, [...nodeFlags, "--", script, directory]);
  } catch (cause) {
    const { stderr = "", message } = cause as Error & { readonly stderr?: string };
    const reason = stderr.trim() || message;
    throw new Error(`cannot build the console's page; run "npm install" first: ${reason}`, { cause });
  }
  return directory;
}
