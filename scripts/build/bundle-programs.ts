// Programs have to start fast: each is one file, as every imported file costs Node half a millisecond, and in CommonJS,
// whose loader is faster. Code that a command does not need is included but not run, and large libraries that few
// commands need are separate files: gRPC for streams, node-forge for new certificates, and the console's server.
// A separate file has its own copies of classes, so `instanceof` must not be used on its errors.
import { copyFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { build as bundle, type Metafile, type Plugin } from "esbuild";
import { lazyBuiltins } from "./lazy-builtins.ts";

export interface ProgramsOptions {
  readonly root: string;
  /** Program name to source file. */
  readonly entryPoints: Readonly<Record<string, string>>;
  readonly outDir: string;
  readonly plugins: readonly Plugin[];
  /** Adds `<file>.map` beside each file, whose code stays the same. */
  readonly hasSourceMaps?: boolean;
}

/** Names of their files to names of packages, or to a module of this project. */
const librariesApart = {
  "grpc-js": "@grpc/grpc-js",
  "node-forge": "node-forge",
  console: "src/console/backend/cluster/index.ts",
};

const apart: Plugin = {
  name: "libraries-apart",
  setup({ onResolve }) {
    onResolve({ filter: /^(@grpc\/grpc-js|node-forge)$/ }, ({ kind, path }) =>
      kind === "entry-point" ? undefined : { path: `./${path.replace("@grpc/", "")}.cjs`, external: true },
    );
    onResolve({ filter: /\/console\/backend\/cluster\/index\.ts$/ }, ({ kind }) =>
      kind === "entry-point" ? undefined : { path: "./console.cjs", external: true },
    );
  },
};

/** Unused imports of this project's files are dropped: none of them has an effect when it is imported. */
const withoutSideEffects: Plugin = {
  name: "without-side-effects",
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.?\/.*\.ts$/ }, ({ path, resolveDir, kind }) =>
      kind === "entry-point" ? undefined : { path: resolve(resolveDir, path), sideEffects: false },
    );
  },
};

/** Keeps only the handlers of get, put, del and endpoint. start-program.cjs chooses this bundle for those. */
const onlyKeyCommands: Plugin = {
  name: "only-key-commands",
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ kind, path, importer }) => {
      const isHandler = kind === "dynamic-import" && /\/bin\/etcd[cu]tl\/commands/.test(importer);
      const isKept = importer.endsWith("/nested.ts") || path.endsWith("/endpoint.ts");
      return isHandler && !isKept ? { path, external: true } : undefined;
    });
  },
};

/** Writes `<name><extension>` for each entry. */
export async function bundleFiles(
  { root, entryPoints, outDir, plugins, hasSourceMaps = false }: ProgramsOptions,
  extension = ".cjs",
): Promise<Metafile> {
  const { metafile } = await bundle({
    absWorkingDir: root,
    entryPoints: { ...entryPoints },
    outdir: outDir,
    outExtension: { ".js": extension },
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node26",
    // `import()` becomes `require`, which the single executable can serve from its own files.
    supported: { "dynamic-import": false },
    // createRequire accepts a path as well as a URL.
    define: { "import.meta.url": "__filename", "import.meta.dirname": "__dirname" },
    // Less to parse, but names are kept for stack traces. For an uncaught error, Node prints the line where
    // it was thrown.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 200,
    sourcemap: hasSourceMaps && "external",
    sourcesContent: false,
    plugins: [...plugins, apart, lazyBuiltins, withoutSideEffects],
    metafile: true,
    logLevel: "warning",
  });
  return metafile;
}

/** Writes `<program>.js`, which runs `<program>.code`, and the libraries that they share. */
export async function bundlePrograms(options: ProgramsOptions): Promise<Metafile[]> {
  const { root, outDir, entryPoints } = options;
  const programs = await bundleFiles(options, ".code");
  if (entryPoints.etcdctl !== undefined) {
    const plugins = [onlyKeyCommands, ...options.plugins];
    await bundleFiles({ ...options, plugins, entryPoints: { "etcdctl-keys": entryPoints.etcdctl } }, ".code");
  }
  const libraries = await bundleFiles({ ...options, entryPoints: librariesApart });
  for (const name of Object.keys(entryPoints)) {
    await copyFile(join(root, "packaging", "start-program.cjs"), join(outDir, `${name}.js`));
  }
  return [programs, libraries];
}
