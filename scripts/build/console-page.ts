// Bundles the console's page: `node scripts/build/console-page.ts <directory>`.
import { cp, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { build, type Metafile } from "esbuild";

const root = join(import.meta.dirname, "../..");
const page = join(root, "src", "console", "page");

/**
 * Writes index.html, icon.svg, main.js, main.css and what these load later. Replaces the directory.
 * @returns esbuild's list of what is inside
 */
export async function bundleConsolePage(directory: string): Promise<Metafile> {
  await rm(directory, { recursive: true, force: true });
  await mkdir(directory, { recursive: true });
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: { main: join(page, "main.tsx") },
    outdir: directory,
    bundle: true,
    splitting: true,
    minify: true,
    format: "esm",
    platform: "browser",
    target: "es2022",
    jsx: "automatic",
    jsxImportSource: "preact",
    // PageFiles lets browsers keep files with such names for ever.
    chunkNames: "[name]-[hash]",
    legalComments: "none",
    metafile: true,
    logLevel: "warning",
  });
  for (const name of ["index.html", "icon.svg"]) await cp(join(page, name), join(directory, name));
  return metafile;
}

if (import.meta.main) await bundleConsolePage(process.argv[2]!);
