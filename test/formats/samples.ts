// The recorded data of earlier releases.
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const testdata = join(import.meta.dirname, "testdata");

/** The samples of record-copies.ts. */
export const copyArchives: readonly string[] = readdirSync(testdata).filter((name) => name.startsWith("copies-"));

/** The samples of record.ts. */
export const archives: readonly string[] = readdirSync(testdata).filter((name) => !copyArchives.includes(name));

/** The samples with data format 1 or 2, which the first start migrates. */
export const migratedArchives: readonly string[] = ["format-1.tar.gz", "format-2.tar.gz", "release-1.0.0.tar.gz"];

export const migrationMessage = "migrating the backend to data format 3";

/** The older samples have neither v2 keys nor a backup. */
export function isRelease(archive: string): boolean {
  return archive.startsWith("release-");
}

export async function unpack(t: TestContext, archive: string): Promise<string> {
  const directory = await temporaryDirectory(t);
  execFileSync("tar", ["--extract", "--no-same-owner", "--file", join(testdata, archive)], { cwd: directory });
  return directory;
}
