// The npm packages that a build ships, for THIRD-PARTY-LICENSES and the SBOM.
import { existsSync } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Metafile } from "esbuild";

const root = join(import.meta.dirname, "../..");

/**
 * The packages that have code in the outputs. Files that were read but dropped as unused do not count.
 * @returns their keys in package-lock.json, such as `node_modules/a/node_modules/@b/c`, sorted
 */
export function findBundledPackages(metafiles: readonly Metafile[]): string[] {
  const found = new Set<string>();
  for (const { inputs } of metafiles.flatMap(({ outputs }) => Object.values(outputs))) {
    for (const [path, { bytesInOutput }] of Object.entries(inputs)) {
      const match = /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(path);
      if (match !== null && bytesInOutput > 0) found.add(match[0].slice(0, -1));
    }
  }
  return [...found].sort();
}

/** Writes THIRD-PARTY-LICENSES into `lib`: the licences of bundled code require their text to be included. */
export async function writeLicenses(lib: string, paths: readonly string[]): Promise<void> {
  const parts = [];
  for (const path of paths) {
    const directory = join(root, path);
    if (!existsSync(directory)) continue;
    const { name, version, license } = JSON.parse(await readFile(join(directory, "package.json"), "utf8"));
    const file = (await readdir(directory)).find((entry) => /^licen[cs]e/i.test(entry));
    const text = file === undefined ? "" : await readFile(join(directory, file), "utf8");
    parts.push(`${name} ${version} (${license ?? "see text"})\n\n${text.trim()}`);
  }
  await writeFile(join(lib, "THIRD-PARTY-LICENSES"), `${parts.join(`\n\n${"-".repeat(80)}\n\n`)}\n`);
}
