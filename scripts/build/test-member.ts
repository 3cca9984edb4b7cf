// Builds the member that `startEtcd()` of etcd-appliance/testing starts: lib/member.cjs runs lib/member.code. Its start
// takes half the CPU time of lib/etcd.js: one file in CommonJS is loaded faster than a hundred modules, and only
// what such a member can need is in it. The first one saves its bytecode for the others. Members with flags of their
// own run lib/etcd.js.
import { copyFile } from "node:fs/promises";
import { join } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";
import type { NpmBuild } from "./library.ts";

/**
 * Code that is unreachable with the flags in src/client/test-member/throw-away-member.ts, and large packages that are
 * loaded when they are needed.
 */
const leftOut = /\/(run-proxy|sub-programs|check-config|open-console|config-error|import-upstream-data)\.ts$/;
const packagesApart =
  /^(node-forge|@grpc\/grpc-js|yaml|bcrypt|@node-rs\/crc32|sd-notify|classic-level\/package\.json)$/;

const memberAlone: Plugin = {
  name: "member-alone",
  setup({ onLoad, onResolve }) {
    onResolve({ filter: leftOut }, ({ path, kind }) =>
      kind === "dynamic-import" ? { path, external: true } : undefined,
    );
    onResolve({ filter: packagesApart }, ({ path }) => ({ path, external: true }));
    // LevelDB for this machine is where npm has installed it.
    onLoad({ filter: /\/classic-level\/binding\.js$/ }, () => ({
      contents: `const { dirname } = require("node:path");
        module.exports = require("node-gyp-build")(dirname(require.resolve("classic-level/package.json")));`,
      loader: "js",
    }));
  },
};

/** `plugins`: those of the other programs. @returns esbuild's list of what is inside */
export async function buildTestMember({ root, target }: NpmBuild, plugins: readonly Plugin[]): Promise<Metafile> {
  const { metafile } = await build({
    absWorkingDir: root,
    stdin: {
      contents: `import "./src/client/test-member/guard.ts";
        import { runEtcd } from "./src/bin/etcd/run-etcd.ts";
        void runEtcd();`,
      resolveDir: root,
      loader: "ts",
    },
    outfile: join(target, "lib", "member.code"),
    bundle: true,
    format: "cjs",
    platform: "node",
    target: "node26",
    minifySyntax: true,
    minifyWhitespace: true,
    define: { "import.meta.url": "ownUrl" },
    banner: { js: 'const ownUrl = require("node:url").pathToFileURL(__filename).href;' },
    plugins: [memberAlone, ...plugins],
    lineLimit: 200,
    metafile: true,
    logLevel: "warning",
  });
  const starter = join(root, "packaging", "start-program.cjs");
  await copyFile(starter, join(target, "lib", "member.cjs"));
  const saver = join(root, "packaging", "save-bytecode.mjs");
  await copyFile(saver, join(target, "lib", "save-bytecode.mjs"));
  return metafile;
}
