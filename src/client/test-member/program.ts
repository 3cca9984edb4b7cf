import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { nodeFlags } from "../../platform/base/node-flags.ts";

/** The command that runs a member. */
interface Program {
  readonly node: string;
  /** Node options and the main file. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** @param isUsual - the test passes no custom flags */
export function memberProgram(isUsual: boolean): Program {
  const files = findProgramFiles(isUsual);
  const main = files.at(-1)!;
  return {
    node: process.execPath,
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
 * members without custom flags: see scripts/build/test-member.ts. In the repository it is the build that `npm test`
 * has made, or the source.
 */
function findProgramFiles(isUsual: boolean): readonly string[] {
  const here = dirname(fileURLToPath(import.meta.url));
  const packed = join(here, "etcd.js");
  if (existsSync(packed) && isUsual) {
    const hasBytecode = existsSync(join(here, "compile-cache", `member-${process.version}`));
    const saver = hasBytecode ? [] : ["--import", join(here, "save-bytecode.mjs")];
    return [...saver, join(here, "member.cjs")];
  }
  if (existsSync(packed)) return ["--import", join(here, "guard.js"), packed];
  const build = process.env.APPLIANCE_TEST_BUILD;
  const main = build === undefined ? join(here, "../../bin/etcd.ts") : `${build}/lib/etcd/etcd.js`;
  return ["--import", join(here, "guard.ts"), main];
}
