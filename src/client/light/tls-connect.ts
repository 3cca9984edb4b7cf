import type { ConnectionOptions, TLSSocket } from "node:tls";
import { connectTls, type TlsDial } from "../../platform/dial/index.ts";
import type { Endpoint } from "./endpoint.ts";
import type { TlsMaterial } from "./tls-files.ts";

interface Server extends Pick<TlsDial, "admit"> {
  readonly endpoint: Endpoint;
  readonly tls: TlsMaterial;
}

/** Starts TLS with the server at `endpoint`, and verifies it. */
export function connectEndpointTls(options: ConnectionOptions, { endpoint, tls, ...more }: Server): TLSSocket {
  const { secureContext, trust, serverName = endpoint.serverName } = tls;
  return connectTls(options, { secureContext, trust, host: serverName, ...more });
}
