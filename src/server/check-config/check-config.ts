// `etcd --check-config`: runs every check of the settings that does not need a running server. Leaves nothing behind.

import { stat } from "node:fs/promises";
import { join } from "node:path";
import { readUnit } from "../../admin/service.ts";
import { MachineConfig } from "../../admin/settings/machine-config.ts";
import { checkedUnitVariable } from "../../admin/unit-name.ts";
import { lookupHost } from "../../platform/address/index.ts";
import { errorMessage, type Finding, formatFinding, sortBySeverity } from "../../platform/base/index.ts";
import {
  checkSettings,
  listIgnoredRestrictions,
  type RunResolution,
  type SettingsCheck,
  type SettingsInput,
  serviceFiles,
} from "../../platform/config/index.ts";
import { type Account, findAccessError, resolveAccount } from "../../platform/host/index.ts";
import { readLimits } from "../limits-file/index.ts";
import { findOtherMember } from "../process/index.ts";
import { finding } from "./catalog.ts";
import { examineBootstrap } from "./examine-bootstrap.ts";
import { examineClock } from "./examine-clock.ts";
import { examineDataDir } from "./examine-data-dir.ts";
import { examineHostUser } from "./examine-host-user.ts";
import { examineListeners } from "./examine-listeners.ts";
import { examineMemberData } from "./examine-member-data.ts";
import { examineOutputs } from "./examine-outputs.ts";
import { examineRenewal, listRenewedDirectories } from "./examine-renewal.ts";
import { examineSandbox } from "./examine-sandbox.ts";
import { examineTlsFiles } from "./examine-tls-files.ts";
import { examineUnit } from "./examine-unit.ts";
import { errorToFinding, warningToFinding } from "./setting-findings.ts";

/** Timeout for resolving a name, in milliseconds. */
const lookupMs = 5_000;

/**
 * Prints the findings.
 * @returns the exit code: 0 if the settings would not stop a start
 */
export async function checkConfig(form: "text" | "json", input: SettingsInput): Promise<number> {
  const { text, exitCode } = await examineConfig(form, input);
  process.stdout.write(text);
  return exitCode;
}

export async function examineConfig(
  form: "text" | "json",
  input: SettingsInput,
): Promise<{ readonly text: string; readonly exitCode: number }> {
  const service = checksService(input) ? await findService(input.env[checkedUnitVariable]) : undefined;
  const check = await (service?.resolve() ?? checkSettings(input));
  const machine = check.resolution && (await examineMachine(check.resolution, service));
  const role = machine?.isProxy ? "proxy" : "member";
  const ignored = check.resolution ? listIgnoredRestrictions(check.resolution.settings, check.warnings) : [];
  const findings = sortBySeverity([
    ...(service === undefined ? [] : await examineUnit(service)),
    ...[...check.errors, ...ignored].map(errorToFinding),
    ...check.warnings.map(warningToFinding),
    ...(machine?.findings ?? []),
  ]);
  const problems = findings.filter(({ severity }) => severity === "problem").length;
  const paths = new Set(
    [...(service?.environmentFiles ?? []), service?.configFile].flatMap((file) => file?.path ?? []),
  );
  const checked = service
    ? `the settings of the etcd service in ${[...paths].join(" and ") || "its unit"}`
    : "the settings of this command line and environment";
  const lines =
    form === "json"
      ? [JSON.stringify({ checked, startable: problems === 0, findings })]
      : [`Checking ${checked}:`, ...findings.map(formatFinding), conclusion(role, problems)];
  return { text: `${lines.join("\n")}\n`, exitCode: problems === 0 ? 0 : startExitCode(check) };
}

function conclusion(role: "member" | "proxy", problems: number): string {
  if (problems === 0) return `A ${role} can start with these settings.`;
  return `No ${role} can start with these settings: ${problems} ${problems === 1 ? "problem" : "problems"}.`;
}

/** Returns the exit code that a real start would have, which is that of the first error. */
function startExitCode({ errors }: SettingsCheck): number {
  return errors[0]?.exitCode ?? 1;
}

/** Without flags and variables, the service's settings are checked. */
function checksService({ argv, env }: SettingsInput): boolean {
  const isAlone = argv.every((argument) => /^--?check-config(=|$)/.test(argument));
  return isAlone && !Object.keys(env).some((name) => name.startsWith("ETCD_"));
}

/** Undefined if the machine has neither the unit nor its files. */
async function findService(unit: string | undefined): Promise<MachineConfig | undefined> {
  const config = await MachineConfig.read(serviceFiles[0]!, unit ? await readUnit(unit) : undefined);
  return config.unit.properties || config.environmentFiles.length > 0 || config.isSetUp ? config : undefined;
}

async function examineMachine(
  resolution: RunResolution,
  service: MachineConfig | undefined,
): Promise<{ readonly isProxy: boolean; readonly findings: readonly Finding[] }> {
  const { settings } = resolution;
  const account = await (service?.findAccount() ?? resolveAccount({ isService: false }));
  const now = new Date();
  const data = await examineDataDir(settings, account);
  const written = await stat(join(settings.dataDir, "member")).catch(() => undefined);
  const { isProxy, isRunning } = data;
  const usesDiscovery = data.holds === "empty" && !isProxy && settings.discoveryEndpoints.length > 0;
  const properties = service?.unit.properties;
  const findings = [
    ...(isProxy ? [] : await examineOtherMember(resolution, data.holds, service)),
    ...(await examineListeners(settings, { account, isRunning, isProxy })),
    ...(await examineTlsFiles(resolution, { account, now, usesDiscovery, isProxy })),
    ...(await examineRenewal(settings, { account, isProxy })),
    ...(isProxy ? await examineHostUser(settings) : await examineLimits(settings.limitsFile, account)),
    ...(isProxy ? [] : await examineAuthToken(settings.authToken, account)),
    ...(await examineOutputs(settings, { account, isProxy, isService: service !== undefined })),
    ...data.findings,
    ...(data.holds === "member" ? await examineMemberData(settings, isRunning) : []),
    ...(properties ? await examineSandbox(settings, properties, listRenewedDirectories(settings, isProxy)) : []),
    ...(await examineBootstrap(resolution, data.holds, lookupInTime)),
    examineClock(now, written?.mtime),
  ];
  return { isProxy, findings };
}

async function examineOtherMember(
  resolution: RunResolution,
  holds: string | undefined,
  service: MachineConfig | undefined,
): Promise<Finding[]> {
  if (holds !== "empty" && (holds !== "member" || service === undefined)) return [];
  const directories = service ? [service.unit.workingDirectory ?? ".", "/var/lib/etcd"] : ["."];
  const other = await findOtherMember(resolution, service?.environmentFiles ?? [], directories).catch(() => undefined);
  if (other === undefined) return [];
  const [code, what] =
    holds === "empty" ? (["data-dir-conflict", "no"] as const) : (["data-dir-doubtful", "a"] as const);
  const message = `${resolution.settings.dataDir} holds ${what} member, and ${other.evidence}`;
  return [finding(code, "--data-dir", { message, remedy: other.remedy })];
}

async function checkReadable(path: string, account: Account): Promise<void> {
  const reason = await findAccessError(account, path, ["read"]);
  if (reason !== undefined) throw new Error(reason);
}

async function examineAuthToken(authToken: string, account: Account): Promise<Finding[]> {
  if (authToken.split(",", 1)[0] !== "jwt") return [];
  const { checkJwtKeys, listJwtKeyFiles } = await import("../tokens/index.ts");
  try {
    await checkJwtKeys(authToken);
    for (const path of listJwtKeyFiles(authToken)) await checkReadable(path, account);
    return [];
  } catch (error) {
    return [finding("auth-token-invalid", "--auth-token", { reason: errorMessage(error) })];
  }
}

async function examineLimits(path: string, account: Account): Promise<Finding[]> {
  if (path === "") return [];
  try {
    await readLimits(path);
    await checkReadable(path, account);
    return [];
  } catch (error) {
    const { message, cause } = error as Error;
    const reason = cause instanceof Error ? cause.message : message;
    return [finding("limits-file-invalid", "--limits-file", { reason })];
  }
}

async function lookupInTime(host: string): Promise<readonly string[]> {
  const { promise, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`${host} could not be resolved in time`)), lookupMs);
  try {
    return await Promise.race([lookupHost(host), promise]);
  } finally {
    clearTimeout(timer);
  }
}
