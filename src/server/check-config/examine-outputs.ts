// Whether the log and the audit log can be opened. No file is created.
import { readdir, readlink, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { type Account, findAccessError, hasJournal, isLogFile } from "../../platform/host/index.ts";
import { finding } from "./catalog.ts";

interface Environment {
  readonly account: Account;
  readonly isProxy: boolean;
  readonly isService: boolean;
}

/** systemd creates these for the service, or gives them to its account. */
const serviceDirectories: readonly string[] = ["/var/log/etcd", "/var/lib/etcd"];

export async function examineOutputs(settings: Settings, environment: Environment): Promise<Finding[]> {
  const { logOutputs, auditLog, enableLogRotation: createsDirectory } = settings;
  const outputs = logOutputs.map((path) => ({ about: "--log-outputs", path }));
  if (auditLog !== "" && !environment.isProxy) {
    outputs.push({ about: "--audit-log", path: auditLog === "journal" ? "systemd/journal" : auditLog });
  }
  const findings: Finding[] = [];
  for (const { about, path } of outputs) {
    const reason = await findOutputError(path, { ...environment, createsDirectory });
    if (reason !== undefined) findings.push(finding("log-output-unusable", about, { path, reason }));
  }
  return findings;
}

async function findOutputError(
  path: string,
  options: Environment & { readonly createsDirectory: boolean },
): Promise<string | undefined> {
  const { account, isService, createsDirectory } = options;
  if (path === "systemd/journal") return hasJournal() ? undefined : "journald is not running";
  if (!isLogFile(path)) return undefined;
  if (path.endsWith("/")) return "it is a directory";
  const found = await stat(path).catch((error: NodeJS.ErrnoException) => error);
  if (!(found instanceof Error)) {
    if (found.isDirectory()) return "it is a directory";
    if (found.isSocket()) return "it is a socket";
    return findAccessError(account, path, ["write"]);
  }
  if (found.code !== "ENOENT") return found.message;
  const target = await readlink(path).catch(() => undefined);
  if (target !== undefined)
    return findOutputError(resolve(dirname(path), target), { ...options, createsDirectory: false });
  for (let parent = dirname(resolve(path)); ; parent = dirname(parent)) {
    const isUnused = async () => (await readdir(parent).catch(() => [])).every((name) => name === "lost+found");
    if (isService && serviceDirectories.includes(parent) && (await isUnused())) return undefined;
    if (await stat(parent).catch(() => undefined)) return findAccessError(account, parent, ["write", "enter"]);
    if (!createsDirectory || (await readlink(parent).catch(() => undefined))) return `${parent} does not exist`;
  }
}
