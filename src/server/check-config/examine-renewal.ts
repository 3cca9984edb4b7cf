// Whether the account can do what --auto-renew-certs needs: replace the TLS files, and lock and read the shared CA.
import { dirname, join, resolve } from "node:path";
import { caFileName, caLockName } from "../../admin/certs/ca-file.ts";
import { isReplaceable } from "../../admin/certs/host-settings.ts";
import type { Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { type Account, findAccessError, pathExists, type Right } from "../../platform/host/index.ts";
import { finding } from "./catalog.ts";

const memberFiles = ["certFile", "keyFile", "peerCertFile", "peerKeyFile", "peerTrustedCaFile", "peerCrlFile"] as const;

/** A file is replaced by a rename, so only its directory has to be writable. */
export function listRenewedDirectories(settings: Settings, isProxy: boolean): string[] {
  if (!settings.autoRenewCerts) return [];
  const own = isProxy ? [settings.clientCertFile] : memberFiles.map((name) => settings[name]);
  const files = [...own, settings.trustedCaFile, settings.clientCrlFile].filter(isReplaceable);
  return [...new Set(files.map((path) => dirname(resolve(path))))];
}

export async function examineRenewal(
  settings: Settings,
  { account, isProxy }: { readonly account: Account; readonly isProxy: boolean },
): Promise<Finding[]> {
  const needed = new Map<string, readonly Right[]>(
    listRenewedDirectories(settings, isProxy).map((path) => [path, ["enter", "write", "read"]]),
  );
  if (settings.autoRenewCerts && !isProxy && isReplaceable(settings.trustedCaFile)) {
    const directory = dirname(resolve(settings.trustedCaFile));
    needed.set(join(directory, caFileName), ["read"]).set(join(directory, caLockName), ["read", "write"]);
  }
  const reasons = new Map<string, string>();
  for (const [path, rights] of needed) {
    // A member without the CA gets it from the others, and missing TLS files have their own finding.
    const exists = await pathExists(path).catch(() => true);
    const reason = exists ? await findAccessError(account, path, rights) : undefined;
    if (reason !== undefined) reasons.set(path, reason);
  }
  const [reason] = reasons.values();
  if (reason === undefined) return [];
  const owner = /^user (.+)/.exec(account.name)?.[1] ?? String(account.uid);
  return [finding("renewal-inaccessible", "--auto-renew-certs", { reason, owner, paths: [...reasons.keys()] })];
}
