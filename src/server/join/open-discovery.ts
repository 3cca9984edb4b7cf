import { type ClientOptions, tlsOfFlags } from "../../client/light/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { DiscoveryService } from "./discover-cluster.ts";

/**
 * The discovery service in the settings; undefined if there is none. Its code is loaded only when needed.
 * @throws {BootstrapError} for an invalid address
 */
export async function openDiscovery(settings: Settings): Promise<DiscoveryService | undefined> {
  if (settings.discoveryEndpoints.length > 0) {
    const { openEtcdDiscovery } = await import("./etcd-discovery.ts");
    return openEtcdDiscovery({
      endpoints: settings.discoveryEndpoints,
      token: settings.discoveryToken,
      dialTimeoutMs: settings.discoveryDialTimeoutMs,
      requestTimeoutMs: settings.discoveryRequestTimeoutMs,
      keepaliveTimeMs: settings.discoveryKeepaliveTimeMs,
      keepaliveTimeoutMs: settings.discoveryKeepaliveTimeoutMs,
      tls: tlsOfFlags(
        {
          caFile: settings.discoveryCacert,
          certFile: settings.discoveryCert,
          keyFile: settings.discoveryKey,
          insecureSkipVerify: settings.discoveryInsecureSkipTlsVerify,
          insecureTransport: settings.discoveryInsecureTransport,
        },
        settings.discoveryEndpoints,
      ),
      credentials: chooseCredentials(settings),
    });
  }
  if (settings.discovery === "") return undefined;
  const { openUrlDiscovery } = await import("./url-discovery.ts");
  return openUrlDiscovery(settings.discovery, settings.discoveryProxy);
}

/** The user name may include the password, after a colon. */
function chooseCredentials({
  discoveryUser: user,
  discoveryPassword: password,
}: Settings): ClientOptions["credentials"] {
  if (user === "") return undefined;
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  if (colon < 0) return { user, password };
  return { user: user.slice(0, colon), password: user.slice(colon + 1) };
}
