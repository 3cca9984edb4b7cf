// How a machine that is not set up yet reaches its cluster.

import type { ConnectOptions } from "../../../admin/connection.ts";
import { secureJoining, type TlsSetup } from "../../../admin/init/secure-cluster.ts";
import type { CliInvocation, FlagValues } from "../../../platform/cli/index.ts";
import { clientOptions, resolveEndpoints } from "../connection.ts";

/** Connects to the cluster with this machine's identity, unless `--cert` is given. */
export async function useMemberCertificate(
  flags: FlagValues,
  plan: Parameters<typeof secureJoining>[0],
): Promise<TlsSetup | undefined> {
  const secured = await secureJoining(plan);
  if (secured === undefined || flags.isGiven("cert")) return secured;
  const { caFile, certFile, keyFile } = secured.tls;
  for (const [flag, path] of Object.entries({ cacert: caFile, cert: certFile, key: keyFile })) {
    if (!flags.isGiven(flag)) flags.set(flag, path);
  }
  return secured;
}

export async function readConnectOptions(invocation: CliInvocation): Promise<ConnectOptions> {
  return {
    clientOptions: await clientOptions(invocation, await resolveEndpoints(invocation)),
    options: { timeoutMs: invocation.flags.durationMs("command-timeout") },
  };
}
