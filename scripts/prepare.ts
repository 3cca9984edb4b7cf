// Builds what npm installs of this repository, from a tarball or from git: dist/npm, in JavaScript, as Node runs no
// TypeScript from an installed package. npm runs this after every installation here and before packing (script
// `prepare`).
import { chmod, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Plugin } from "esbuild";
import { insertNodeFlags } from "../src/platform/base/node-flags.ts";
import { findBundledPackages, writeLicenses } from "./build/bundled-packages.ts";
import { commitInside, findCommit, formatCommit } from "./build/commit.ts";
import { threadCodeFiles, threadSources } from "./build/threads.ts";

const root = join(import.meta.dirname, "..");
const target = join(root, "dist", "npm");
const programs = ["etcd", "etcdctl", "etcdutl"];

const { build } = await import("esbuild").catch((error) => {
  if (error.code !== "ERR_MODULE_NOT_FOUND") throw error;
  console.error("esbuild is not installed: this directory cannot be packed or installed by npm");
  process.exit(0);
});

/** Each worker thread's code is a separate file: `x-code.ts` exports the location of `x-work.ts` as `xCode`. */
const threadCodeBeside: Plugin = {
  name: "thread-code-beside",
  setup({ onLoad }) {
    onLoad({ filter: threadCodeFiles }, ({ path }) => {
      const name = basename(path, "-code.ts");
      const place = `new URL("./${name}-work.js", import.meta.url)`;
      return { contents: `export const ${name}Code = ${place};`, loader: "js" };
    });
  },
};

const commit = formatCommit(findCommit(root));
const plugins = [threadCodeBeside, commitInside(commit)];

await rm(target, { recursive: true, force: true });
await build({
  absWorkingDir: root,
  entryPoints: { ...Object.fromEntries(programs.map((name) => [name, `src/bin/${name}.ts`])), ...threadSources },
  // At the depth of the sources, as etc/etcd.conf is read from there.
  outdir: join(target, "lib"),
  bundle: true,
  // Dependencies are installed by npm.
  packages: "external",
  splitting: true,
  format: "esm",
  platform: "node",
  target: "node26",
  chunkNames: "chunk-[hash]",
  plugins,
  logLevel: "warning",
});
const { bundleConsolePage } = await import("./build/console-page.ts");
const page = await bundleConsolePage(join(target, "lib", "console"));
const { buildLibrary } = await import("./build/library.ts");
await buildLibrary({ root, target });
const { buildClientPackage } = await import("./build/client-package.ts");
const client = await buildClientPackage({ root, target }, commit);
const { buildTestMember } = await import("./build/test-member.ts");
const member = await buildTestMember({ root, target }, plugins);
const bundled = findBundledPackages([page, member, client]);
await writeLicenses(join(target, "lib"), bundled);
// Not packed: `npm run release` reads it for the SBOM.
const contents = { appliance: bundled, client: findBundledPackages([client]) };
await writeFile(join(target, "bundled-packages.json"), JSON.stringify(contents));
await mkdir(join(target, "bin"));
const script = insertNodeFlags(await readFile(join(root, "packaging", "npm", "launcher"), "utf8"));
for (const name of programs) {
  const launcher = join(target, "bin", name);
  await writeFile(launcher, script);
  await chmod(launcher, 0o755);
}
