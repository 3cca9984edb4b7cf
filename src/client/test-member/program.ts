import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { nodeFlags } from "../../platform/base/node-flags.mjs";

/** The command that runs a member. */
interface Program {
  readonly node: string;
  /** Node options and the main file. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

const nodeMajorMin = 26;

/** @param isUsual - the test passes no custom flags @throws {Error} if no suitable Node is found */
export function memberProgram(isUsual: boolean): Program {
  const { node, version } = nodeProgram();
  const files = findProgramFiles(isUsual, version);
  const main = files.at(-1)!;
  return {
    node,
    args: [...nodeFlags, ...files],
    // The same environment as packaging/npm/launcher sets. Nothing is inherited from the test's process.
    env: {
      UV_THREADPOOL_SIZE: "8",
      // Do not write a cache into the source tree.
      ...(!main.endsWith(".ts") && { NODE_COMPILE_CACHE: join(dirname(main), "compile-cache") }),
    },
  };
}

/**
 * The preload options and the main file. In the package they are all in one directory, with a fast-starting build for
 * members without custom flags: see scripts/build/test-member.mjs. In the repository it is the build that `npm test`
 * has made, or the source.
 */
function findProgramFiles(isUsual: boolean, version: string): readonly string[] {
  const here = dirname(fileURLToPath(import.meta.url));
  const packed = join(here, "etcd.js");
  if (existsSync(packed) && isUsual) {
    const hasBytecode = existsSync(join(here, "compile-cache", `member-${version}`));
    const saver = hasBytecode ? [] : ["--import", join(here, "save-bytecode.mjs")];
    return [...saver, join(here, "member.cjs")];
  }
  if (existsSync(packed)) return ["--import", join(here, "guard.js"), packed];
  const build = process.env.APPLIANCE_TEST_BUILD;
  const main = build === undefined ? join(here, "../../bin/etcd.ts") : `${build}/lib/etcd/etcd.js`;
  return ["--import", join(here, "guard.ts"), main];
}

/** This process's Node, or the one that comes with the package if this one is too old for the server. */
function nodeProgram(): { readonly node: string; readonly version: string } {
  const { execPath, version } = process;
  if (Number(process.versions.node.split(".")[0]) >= nodeMajorMin) return { node: execPath, version };
  const name = `node-linux-${process.arch}`;
  const require = createRequire(import.meta.url);
  try {
    const manifest = require.resolve(`${name}/package.json`);
    const shipped = require(manifest) as { readonly version: string };
    return { node: join(dirname(manifest), "bin", "node"), version: `v${shipped.version}` };
  } catch (cause) {
    const needs = `it requires Node ${nodeMajorMin}, but this is ${process.version}`;
    throw new Error(`Cannot start etcd: ${needs}; the package ${name} is not installed`, { cause });
  }
}
