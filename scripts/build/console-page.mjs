// Bundles the console's page: `node scripts/build/console-page.mjs <directory>`. Plain JavaScript, as the npm package
// is built on any Node.
import { cp, mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const root = join(dirname(fileURLToPath(import.meta.url)), "../..");
const page = join(root, "src", "console", "page");

/**
 * Writes index.html, icon.svg, main.js, main.css and what these load later. Replaces the directory.
 * @returns esbuild's list of what is inside
 */
export async function bundleConsolePage(directory) {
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

if (process.argv[1] === fileURLToPath(import.meta.url)) await bundleConsolePage(process.argv[2]);
