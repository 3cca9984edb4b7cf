// The manual as the packages and the tarball ship it: uncompressed and in the layout of the repository, so that its
// relative links work.
// @reads tree
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { directoryEntries } from "./entries.ts";
import { root } from "./identity.ts";

/** Files outside `docs` and `examples` that the pages link to. */
const linkedFiles = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", "packaging/container/compose.yaml"];

/** Hidden files, and what running the examples leaves behind. */
const isLeftOut = (name: string): boolean => /(^|\/)(\.|(target|__pycache__|node_modules)\/)/.test(name);

/** @returns the content of each file by its path in the repository */
export async function manualFiles(): Promise<ReadonlyMap<string, Buffer>> {
  const listed = await Promise.all(
    ["docs", "examples"].map((name) => directoryEntries(name, join(root, name), isLeftOut)),
  );
  const paths = [...linkedFiles, ...listed.flat().map(({ path }) => path)];
  return new Map(await Promise.all(paths.map(async (path) => [path, await readFile(join(root, path))] as const)));
}
