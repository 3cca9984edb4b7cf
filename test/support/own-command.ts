import { join } from "node:path";

type ProgramName = "etcd" | "etcdctl" | "etcdutl";

/**
 * A directory with `bin` and `lib`, as created by a build. `npm test` sets it, as built programs start five times as
 * fast.
 */
const built = process.env.APPLIANCE_TEST_BUILD;

/**
 * Starts a program of this project: the built one if there is one, otherwise the source. `nodeArgs` are options of
 * Node.
 */
export function ownCommand(name: ProgramName, nodeArgs: readonly string[] = []): readonly [string, ...string[]] {
  if (built !== undefined && nodeArgs.length === 0) return [join(built, "bin", name)];
  return [process.execPath, ...nodeArgs, ownScript(name)];
}

/** The file that Node runs for a program. */
export function ownScript(name: ProgramName): string {
  if (built === undefined) return join(import.meta.dirname, `../../src/bin/${name}.ts`);
  return join(built, `lib/etcd/${name}.js`);
}
