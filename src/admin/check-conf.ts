// Checks settings by running `etcd --check-config=json`, with the etcd that is installed with this etcdctl.

import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Finding, nodeFlags } from "../platform/base/index.ts";
import { AdminError } from "./error.ts";
import type { Environment } from "./run-child.ts";
import { checkedUnitVariable, findUnitName, isUnitFile, listInstanceVariables } from "./unit-name.ts";

export interface CheckResult {
  readonly startable: boolean;
  readonly findings: readonly Finding[];
}

/** Matches the subject of a finding about a certificate, key or CRL. */
export const tlsFileFlag: RegExp = /^--(peer-|client-)*(cert|key|trusted-ca|crl)-file$/;

/** The output is a few lines. Anything beyond this limit is dropped. */
const outputBytesMax = 1024 * 1024;

/**
 * @param args - In addition to --check-config; none for the settings of the service.
 * @param start.variables - The settings to check. Those in `env` are ignored.
 * @throws {AdminError} if etcd cannot be run
 */
export async function checkConf(
  args: readonly string[],
  env: Environment,
  {
    variables = new Map(),
    cwd,
  }: { readonly variables?: ReadonlyMap<string, string>; readonly cwd?: string | undefined } = {},
): Promise<CheckResult> {
  const [program, ...before] = etcdProgram();
  const child = spawn(program, [...before, "--check-config=json", ...args], {
    env: {
      ...Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith("ETCD_"))),
      ...(args[0] === "--config-file" && listInstanceVariables(args[1]!)),
      ...Object.fromEntries([...variables].filter(([name]) => name.startsWith("ETCD_"))),
      // The single executable contains all programs, and this variable selects which one runs.
      APPLIANCE_PROGRAM: "etcd",
    },
    cwd: cwd !== undefined && existsSync(cwd) ? cwd : undefined,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const [stdout, stderr] = [child.stdout, child.stderr].map((stream) => {
    let text = "";
    stream.setEncoding("utf8").on("data", (piece: string) => {
      if (text.length < outputBytesMax) text += piece;
    });
    return () => text;
  }) as [() => string, () => string];
  await new Promise<void>((resolve, reject) => {
    child.once("error", (error) => reject(checkFailure(error.message)));
    child.once("close", () => resolve());
  });
  try {
    return JSON.parse(stdout()) as CheckResult;
  } catch {
    throw checkFailure(stderr().trim() || "it printed nothing");
  }
}

/** Checks the service that reads this settings file, or else the file alone. @throws {AdminError} */
export function checkMachine(settingsFile: string, env: Environment): Promise<CheckResult> {
  if (isUnitFile(settingsFile)) return checkConf([], { ...env, [checkedUnitVariable]: findUnitName(settingsFile) });
  return checkConf(findUnitName(settingsFile) === "etcd" ? [] : ["--config-file", settingsFile], env);
}

function checkFailure(reason: string): AdminError {
  const advice = "; use --skip-check to skip the check";
  return new AdminError(`cannot run etcd --check-config: ${reason}${advice}`);
}

/** Returns the command for etcd: the single executable, etcd.js or etcd.ts next to this program, or etcd in PATH. */
function etcdProgram(): [string, ...string[]] {
  if (process.getBuiltinModule("node:sea").isSea()) return [process.execPath];
  const directory = dirname(process.argv[1] ?? "");
  const file = ["etcd.js", "etcd.ts"].map((name) => join(directory, name)).find(existsSync);
  return file === undefined ? ["etcd"] : [process.execPath, ...nodeFlags, "--", file];
}
