// Checks settings before they are installed.

import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Finding, formatFinding, sortBySeverity } from "../../platform/base/index.ts";
import { type CheckResult, tlsFileFlag } from "../check-conf.ts";
import { AdminError } from "../error.ts";
import type { Environment } from "../run-child.ts";
import { system } from "../system.ts";
import type { MachineConfig } from "./machine-config.ts";

/** Formats the findings that are not "fine", the most severe first. */
export function formatFindings({ findings }: Pick<CheckResult, "findings">): string[] {
  return sortBySeverity(findings)
    .filter(({ severity }) => severity !== "fine")
    .map(formatFinding);
}

export interface CheckOptions {
  readonly env: Environment;
  /** The value of --skip-check; undefined if the command has no such flag. */
  readonly skipCheck?: boolean;
  /** Whether the command is going to write the TLS files. */
  readonly writesCertificates?: boolean;
  /** Whether the command is going to stop the member, and move its data aside. */
  readonly clearsData?: boolean;
  /** Whether a command adds the member to the cluster, so that the operator does not have to. */
  readonly addsMember?: boolean;
}

/**
 * Runs `etcd --check-config` on settings that need not be written yet.
 * @returns the warnings and notes
 * @throws {AdminError} if etcd could not start
 */
export async function checkStartable(config: MachineConfig, options: CheckOptions): Promise<string[]> {
  const { env, skipCheck, writesCertificates = false, clearsData = false, addsMember = false } = options;
  if (skipCheck) return [];
  const isObsolete = ({ about, code = "" }: Finding): boolean =>
    (writesCertificates && (tlsFileFlag.test(about) || code === "renewal-inaccessible")) ||
    (addsMember && code === "bootstrap-join") ||
    (clearsData && (about === "--data-dir" || about === "--wal-dir"));
  await using directory = await mkdtempDisposable(join(tmpdir(), "etcdctl-"));
  const { argv, variables } = config.service;
  const { configFile } = config;
  const copy = join(directory.path, "etcd.conf");
  if (configFile !== undefined) await writeFile(copy, configFile.bytes);
  const redirect = (word: string): string =>
    word.replace(/^--?config-file=/, "") === configFile?.path ? word.slice(0, -configFile.path.length) + copy : word;
  const checked = await system().checkConf(argv.map(redirect), env, {
    variables: new Map([...variables].map(([name, value]) => [name, redirect(value)])),
    cwd: config.unit.workingDirectory,
  });
  const findings = checked.findings.filter((finding) => !isObsolete(finding));
  const lines = formatFindings({ findings }).map((line) => line.replaceAll(copy, configFile?.path ?? ""));
  if (findings.every(({ severity }) => severity !== "problem")) return lines;
  const advice =
    skipCheck === undefined ? [] : ["Use --skip-check to write them anyway, for example for another machine."];
  throw new AdminError(
    ["Nothing was written: etcd could not start with these settings:", ...lines, ...advice].join("\n"),
  );
}
