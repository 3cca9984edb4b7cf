// Whether an account may use a file. The kernel decides, so that ACLs and groups from any source count.

import { access, constants, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { errorMessage } from "../base/index.ts";
import { type Account, hasPermission, type Right } from "./account.ts";

const checks = {
  read: { mode: constants.R_OK, operator: "-r" },
  write: { mode: constants.W_OK, operator: "-w" },
  enter: { mode: constants.X_OK, operator: "-x" },
} as const;

interface Need {
  readonly path: string;
  readonly right: Right;
}

/** Why the account lacks these permissions on an existing file or directory; undefined if it has them. */
export async function findAccessError(
  account: Account,
  path: string,
  rights: readonly Right[],
): Promise<string | undefined> {
  const needs: Need[] = rights.map((right) => ({ path: resolve(path), right }));
  for (let at = resolve(path); at !== "/"; at = dirname(at)) needs.unshift({ path: dirname(at), right: "enter" });
  const granted = await askKernel(account, needs);
  try {
    for (const [at, need] of needs.entries()) {
      const stats = await stat(need.path);
      if (granted?.[at] ?? hasPermission(account, stats, need.right)) continue;
      // A reason that holds for every account, such as a read-only file system, is more useful.
      await access(need.path, checks[need.right].mode).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== "EACCES") throw error;
      });
      return `${account.name} may not ${need.right} ${need.path}`;
    }
  } catch (error) {
    return errorMessage(error);
  }
  return undefined;
}

/** Returns undefined if no process can run as the account, so that only the file modes are known. */
async function askKernel({ uid, gids }: Account, needs: readonly Need[]): Promise<boolean[] | undefined> {
  if (uid === process.getuid!()) {
    const results = await Promise.allSettled(needs.map(({ path, right }) => access(path, checks[right].mode)));
    return results.map(({ status }) => status === "fulfilled");
  }
  if (process.geteuid!() !== 0) return undefined;
  // Node cannot give a child supplementary groups, and switching this process would affect all its threads.
  const groups = new Set([...gids.map(String), ...(await readWords("id", ["-G", `${uid}`]))]);
  const identity = [`--reuid=${uid}`, `--regid=${gids[0]}`, `--groups=${[...groups].join()}`];
  const script = 'while [ $# -gt 0 ]; do test "$1" "$2"; echo $?; shift 2; done';
  const tests = needs.flatMap(({ path, right }) => [checks[right].operator, path]);
  const codes = await readWords("setpriv", [...identity, "sh", "-c", script, "sh", ...tests]);
  return codes.length === needs.length ? codes.map((code) => code === "0") : undefined;
}

function readWords(program: string, args: readonly string[]): Promise<string[]> {
  // Every program imports this module, and few need a child process.
  const { execFile } = process.getBuiltinModule("node:child_process");
  const options = { cwd: "/", env: { PATH: "/usr/bin:/bin" }, timeout: 10_000, killSignal: "SIGKILL" } as const;
  return new Promise((done) => execFile(program, args, options, (_, stdout) => done(stdout.match(/\S+/g) ?? [])));
}
