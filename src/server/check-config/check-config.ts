// `etcd --check-config`: runs every check of the settings that does not need a running server. Leaves nothing behind.
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { readUnit } from "../../admin/service.ts";
import { lookupHost } from "../../platform/address/index.ts";
import { errorMessage, type Finding, formatFinding, sortBySeverity } from "../../platform/base/index.ts";
import {
  checkSettings,
  decodeServiceFile,
  packagedUnit,
  type RunResolution,
  readServiceSettings,
  type ServiceFile,
  type SettingsCheck,
  type SettingsInput,
} from "../../platform/config/index.ts";
import { type Account, findAccessError, resolveAccount } from "../../platform/host/index.ts";
import { readLimits } from "../limits-file/index.ts";
import { findOtherMember } from "../service/index.ts";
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
  const unit = checksService(input) ? ((await readUnit("etcd")) ?? packagedUnit) : undefined;
  const { files, unreadable } = await readServiceFiles(unit?.files ?? [], input);
  const isService = files.length > 0 || (unit !== undefined && unit !== packagedUnit);
  const service = isService ? readServiceSettings(files, unit) : undefined;
  const check =
    service === undefined
      ? await checkSettings(input)
      : await checkSettings({ ...input, argv: service.argv }, service.environment);
  const machine = check.resolution && (await examineMachine(check.resolution, { files }));
  const role = machine?.isProxy ? "proxy" : "member";
  const findings = sortBySeverity([
    ...unreadable,
    ...check.errors.map(errorToFinding),
    ...check.warnings.map(warningToFinding),
    ...(machine?.findings ?? []),
  ]);
  const problems = findings.filter(({ severity }) => severity === "problem").length;
  const checked = isService
    ? `the settings of the etcd service in ${files.map(({ path }) => path).join(" and ") || "its unit"}`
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

interface ServiceFiles {
  readonly files: readonly ServiceFile[];
  readonly unreadable: readonly Finding[];
}

async function readServiceFiles(paths: readonly string[], { readFile }: SettingsInput): Promise<ServiceFiles> {
  const files: ServiceFile[] = [];
  const unreadable: Finding[] = [];
  for (const path of paths) {
    try {
      files.push(decodeServiceFile(path, await readFile(path)));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (code === "ENOENT") continue;
      unreadable.push(finding("settings-file-unreadable", path, { reason: message }));
    }
  }
  return { files, unreadable };
}

async function examineMachine(
  resolution: RunResolution,
  { files }: { readonly files: readonly ServiceFile[] },
): Promise<{ readonly isProxy: boolean; readonly findings: readonly Finding[] }> {
  const { settings } = resolution;
  const account = await resolveAccount({ isService: files.length > 0 });
  const now = new Date();
  const data = await examineDataDir(settings, account);
  const written = await stat(join(settings.dataDir, "member")).catch(() => undefined);
  const { isProxy, isRunning } = data;
  const usesDiscovery = data.holds === "empty" && !isProxy && settings.discoveryEndpoints.length > 0;
  const other = data.holds === "empty" && !isProxy ? await findOtherMember(resolution, files) : undefined;
  const findings = [
    ...(other === undefined ? [] : [finding("data-dir-conflict", "--data-dir", { message: other.text })]),
    ...(await examineListeners(settings, { account, isRunning, isProxy })),
    ...(await examineTlsFiles(resolution, { account, now, usesDiscovery })),
    ...(await examineRenewal(settings, { account, isProxy })),
    ...(isProxy ? await examineHostUser(settings) : await examineLimits(settings.limitsFile, account)),
    ...(isProxy ? [] : await examineAuthToken(settings.authToken, account)),
    ...(await examineOutputs(settings, { account, isProxy, isService: files.length > 0 })),
    ...data.findings,
    ...(data.holds === "member" ? await examineMemberData(settings, isRunning) : []),
    ...(files.length > 0 ? await examineSandbox(settings, listRenewedDirectories(settings, isProxy)) : []),
    ...(await examineBootstrap(resolution, data.holds, lookupInTime)),
    examineClock(now, written?.mtime),
  ];
  return { isProxy, findings };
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
