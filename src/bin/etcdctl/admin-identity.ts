// On the machine of a member, the appliance's own commands connect to that member as its settings describe it. The
// commands that upstream has too do so only with the admin identity, and otherwise keep upstream's defaults.
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { CliInvocation } from "../../platform/cli/index.ts";

/** Names the member's settings file, for commands with and without `--file`. */
export const settingsFileVariable = "ETCDCTL_FILE";

const settingsFileDefault = "/etc/etcd/etcd.conf";
const tlsFlags = ["cacert", "cert", "key", "insecure-skip-tls-verify", "insecure-transport", "discovery-srv"];

const machineCommands = ["cluster", "doctor", "restore"];
const keyCommands = ["apply", "console", "du", "history", "ls", "tree", "undo"];

export interface EndpointDefaults {
  /** Whether the endpoints of the other members are appended to this machine's endpoint. The default is false. */
  readonly includesOthers?: boolean;
  /** Returns the endpoint to use if neither the user nor the admin identity names one. */
  readonly findFallback?: () => Promise<string | undefined>;
}

/** Sets the flags for TLS, and the endpoint, unless the command line or the variables have others. */
export async function useAdminIdentity(
  { flags, io, path }: CliInvocation,
  { includesOthers }: EndpointDefaults,
): Promise<void> {
  const isForMachine = path.some(({ name }) => machineCommands.includes(name));
  const isForKeys = path.some(({ name }) => keyCommands.includes(name));
  const hasTlsFlags = tlsFlags.some((name) => flags.isGiven(name));
  const file = flags.find("file") ? flags.text("file") : io.env[settingsFileVariable] || settingsFileDefault;
  if (hasTlsFlags || !(isForMachine || isForKeys || hasIdentityBeside(file))) return;
  const { findAdminAccess, listMemberEndpoints } = await import("../../admin/certs/admin-access.ts");
  const endpoints = flags.isGiven("endpoints") ? flags.list("endpoints") : undefined;
  const access = await findAdminAccess(file, endpoints, {
    // Doctor has to reach a member whose settings call it a proxy, in order to report that.
    trustsData: path.at(-1)!.name === "doctor",
    onInvalid: (message) => io.stderr.write(`Warning: cannot find this machine's member in ${file}: ${message}\n`),
  });
  if (access === undefined) return;
  const { endpoint, hasPlainDefault, isAdmin, settings, tls } = access;
  const keepsDefault = endpoints === undefined && hasPlainDefault && !isAdmin;
  // If the member has another port, the default endpoint may belong to another cluster, which get and put would use.
  const isMeant = endpoints !== undefined || endpoint.endsWith(":2379") || file !== settingsFileDefault;
  if (!(isAdmin || isForMachine || (isForKeys && isMeant && !keepsDefault))) return;
  if (isForMachine && endpoints === undefined && access.unreadable !== undefined) {
    io.stderr.write(`Warning: cannot read ${access.unreadable}, so the endpoint may be wrong; run this as root\n`);
  }
  if (endpoints === undefined && !keepsDefault) {
    const others = includesOthers && tls !== undefined ? await listMemberEndpoints(settings) : [];
    flags.set("endpoints", [...new Set([endpoint, ...others])].join());
  }
  if (tls instanceof Error && !keepsDefault) io.stderr.write(`Warning: ${tls.message}\n`);
  if (tls instanceof Error || tls === undefined) return;
  // The certificate is then only for the other members.
  if (keepsDefault) flags.set("endpoints", "http://127.0.0.1:2379");
  for (const [flag, value] of Object.entries({ cacert: tls.caFile, cert: tls.certFile, key: tls.keyFile })) {
    if (value !== undefined) flags.set(flag, value);
  }
}

/** Every command runs this check, so it only lists one directory and loads no modules. */
function hasIdentityBeside(settingsFile: string): boolean {
  try {
    return readdirSync(join(dirname(settingsFile), "pki")).some((name) => name.endsWith("-admin.pem"));
  } catch {
    return false;
  }
}
