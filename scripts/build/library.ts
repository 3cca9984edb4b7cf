// Builds what other projects import from the package: JavaScript, and types that need nothing else.
//
//   lib/testing.js, lib/guard.js, lib/chunk-*.js
//   types/client/library/*.d.ts, types/client/test-member/*.d.ts
//
// lib/client.js comes from client-package.ts.
import { spawnSync } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { build, type Plugin } from "esbuild";

/** The directories in src/ whose index.ts has public names. */
const entries = ["client/library", "client/test-member"];

const clientBeside: Plugin = {
  name: "client-beside",
  setup({ onResolve }) {
    onResolve({ filter: /\/library\/index\.ts$/ }, () => ({ path: "./client.js", external: true }));
  },
};

export interface NpmBuild {
  /** The repository. */
  readonly root: string;
  /** The directory that gets `lib` and `types`. */
  readonly target: string;
}

export async function buildLibrary({ root, target }: NpmBuild): Promise<void> {
  await build({
    absWorkingDir: root,
    entryPoints: { testing: "src/client/test-member/index.ts", guard: "src/client/test-member/guard.ts" },
    outdir: join(target, "lib"),
    bundle: true,
    // Dependencies are installed by npm.
    packages: "external",
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    chunkNames: "chunk-[hash]",
    plugins: [clientBeside],
    logLevel: "warning",
  });
  await writeTypes(join(target, "types"));
}

async function writeTypes(target: string): Promise<void> {
  const all = await mkdtemp(join(tmpdir(), "declarations-"));
  try {
    const manifest = createRequire(import.meta.url).resolve("typescript/package.json");
    const compiler = join(dirname(manifest), "bin", "tsc");
    const project = join(import.meta.dirname, "tsconfig.library.json");
    const args = [compiler, "--project", project, "--outDir", all];
    const { status } = spawnSync(process.execPath, args, { stdio: "inherit" });
    if (status !== 0) throw new Error("Cannot write the types of the library: tsc failed");
    const done = new Set<string>();
    for (const directory of entries) {
      await copyTypes(join(all, directory, "index.d.ts"), { all, target, done });
    }
  } finally {
    await rm(all, { recursive: true, force: true });
  }
}

const imported = /(from |import\()"(\.[^"]+)\.ts"/g;

interface TypesCopy {
  /** The directory with the declarations of all sources. */
  readonly all: string;
  readonly target: string;
  readonly done: Set<string>;
}

/** Copies a file and those that it imports. */
async function copyTypes(file: string, { all, target, done }: TypesCopy): Promise<void> {
  if (done.has(file)) return;
  done.add(file);
  const text = await readFile(file, "utf8").catch((cause) => {
    const name = relative(all, file);
    throw new Error(`The library's types need ${name}, which is not public`, { cause });
  });
  // Older compilers know `AsyncDisposable` only with this reference.
  const head = text.includes("AsyncDisposable") ? '/// <reference lib="esnext.disposable" />\n' : "";
  const into = join(target, relative(all, file));
  await mkdir(dirname(into), { recursive: true });
  await writeFile(into, head + text.replace(imported, '$1"$2.js"'));
  for (const [, , path] of text.matchAll(imported)) {
    await copyTypes(join(dirname(file), `${path}.d.ts`), { all, target, done });
  }
}
