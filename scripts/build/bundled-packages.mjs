// The npm packages that a build ships, for THIRD-PARTY-LICENSES and the SBOM. Plain JavaScript, as the npm package is
// built on any Node.
import { existsSync } from "node:fs";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

export function findBundledPackages(metafiles) {
  const found = new Set();
  for (const { inputs } of metafiles.flatMap(({ outputs }) => Object.values(outputs))) {
    for (const [path, { bytesInOutput }] of Object.entries(inputs)) {
      const match = /(?:node_modules\/(?:@[^/]+\/)?[^/]+\/)+/.exec(path);
      if (match !== null && bytesInOutput > 0) found.add(match[0].slice(0, -1));
    }
  }
  return [...found].sort();
}

export async function writeLicenses(lib, paths) {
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
