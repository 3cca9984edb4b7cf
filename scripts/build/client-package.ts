// Builds `etcd-appliance-client`, the client library as a package without dependencies or scripts. Its lib/client.js is
// also `etcd-appliance/client`. See docs/internals/decisions/0009-build-layout.md.
import { cp, readFile, writeFile } from "node:fs/promises";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";
import { findBundledPackages, writeLicenses } from "./bundled-packages.ts";
import type { NpmBuild } from "./library.ts";

const name = "etcd-appliance-client";

/** An ES module has no `require`, and `createRequire` would fail once a user's bundler has turned it into CommonJS. */
const importedBuiltins: Plugin = {
  name: "imported-builtins",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[\w:/]+$/ }, ({ kind, path }) =>
      kind === "require-call" && isBuiltin(path) ? { path: path.replace(/^node:/, ""), namespace: "node" } : undefined,
    );
    onLoad({ filter: /^/, namespace: "node" }, ({ path }) => ({
      contents: `import builtin from "node:${path}"; module.exports = builtin;`,
    }));
  },
};

/** grpc-js loads this package only for channelz's service and for ORCA. The library uses neither. */
const withoutProtoLoader: Plugin = {
  name: "without-proto-loader",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^@grpc\/proto-loader$/ }, ({ path }) => ({ path, namespace: "absent" }));
    onLoad({ filter: /^/, namespace: "absent" }, ({ path }) => ({
      contents: `throw new Error("${path} is not part of ${name}");`,
    }));
  },
};

/** A program with both packages has two copies of the file. Those of one build export the classes of the first. */
function formatEntry(buildName: string): string {
  return `import * as own from "./src/client/library/index.ts";
const shared = (globalThis[Symbol.for(${JSON.stringify(buildName)})] ??= own);
export const { Client, EtcdError, compare, op } = shared;
`;
}

/**
 * Writes `<target>/lib/client.js`, and the package to `<target>/client`. `<target>/types` must exist.
 * @returns esbuild's metafile
 */
export async function buildClientPackage({ root, target }: NpmBuild, commit: string): Promise<Metafile> {
  const { version, license, engines } = JSON.parse(await readFile(join(root, "package.json"), "utf8"));
  const { metafile } = await build({
    absWorkingDir: root,
    stdin: { contents: formatEntry(`${name} ${version} ${commit}`), resolveDir: root },
    outfile: join(target, "lib", "client.js"),
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    plugins: [importedBuiltins, withoutProtoLoader],
    metafile: true,
    logLevel: "warning",
  });
  const directory = join(target, "client");
  for (const path of ["lib/client.js", "types/client/library"]) {
    await cp(join(target, path), join(directory, path), { recursive: true });
  }
  await cp(join(root, "LICENSE"), join(directory, "LICENSE"));
  await cp(join(root, "packaging", "npm", "client-readme.md"), join(directory, "README.md"));
  await writeLicenses(join(directory, "lib"), findBundledPackages([metafile]));
  const [main, types] = ["./lib/client.js", "./types/client/library/index.d.ts"];
  const manifest = {
    name,
    version,
    description: "A client for etcd, with transactions, watches, leases, locks and elections",
    license,
    type: "module",
    private: true,
    engines,
    main,
    types,
    exports: { ".": { types, default: main }, "./package.json": "./package.json" },
  };
  await writeFile(join(directory, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  return metafile;
}
