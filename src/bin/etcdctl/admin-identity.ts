// On the machine of a member with TLS, etcdctl defaults to the admin identity if the user can read its file.
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CliInvocation } from "../../platform/cli/index.ts";

/** Names the member's settings file, for commands with and without `--file`. */
export const settingsFileVariable = "ETCDCTL_FILE";

const settingsFileDefault = "/etc/etcd/etcd.conf";
const tlsFlags = ["cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport", "discovery-srv"];

export interface EndpointDefaults {
  /** Whether the endpoints of the other members are appended to this machine's endpoint. The default is false. */
  readonly includesOthers?: boolean;
  /** Returns the endpoint to use if neither the user nor the admin identity names one. */
  readonly findFallback?: () => Promise<string | undefined>;
}

/** Sets the flags for TLS, and the endpoint, unless the command line or the variables have others. */
export async function useAdminIdentity(
  { flags, io }: CliInvocation,
  { includesOthers }: EndpointDefaults,
): Promise<void> {
  if (tlsFlags.some((name) => flags.isGiven(name))) return;
  const file = flags.find("file") ? flags.text("file") : io.env[settingsFileVariable] || settingsFileDefault;
  if (!includesOthers && !hasIdentityBeside(file)) return;
  const { findAdminAccess, findPlainEndpoint, listMemberEndpoints } = await import("../../admin/certs/admin-access.ts");
  const endpoints = flags.isGiven("endpoints") ? flags.list("endpoints") : undefined;
  const access = await findAdminAccess(file, endpoints);
  if (access === undefined) {
    const plain = includesOthers && endpoints === undefined ? await findPlainEndpoint(file) : undefined;
    if (plain !== undefined) flags.set("endpoints", plain);
    return;
  }
  if (endpoints === undefined) {
    const others = includesOthers ? await listMemberEndpoints(file) : [];
    flags.set("endpoints", [...new Set([access.endpoint, ...others])].join());
  }
  flags.set("cacert", access.caFile);
  flags.set("cert", access.identityFile);
  flags.set("key", access.identityFile);
}

/** Every command runs this check, so it only lists one directory and loads no modules. */
function hasIdentityBeside(settingsFile: string): boolean {
  try {
    return readdirSync(join(dirname(settingsFile), "pki")).some((name) => name.endsWith("-admin.pem"));
  } catch {
    return false;
  }
}
