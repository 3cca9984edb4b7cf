import { isIP } from "node:net";
import type { ConnectionOptions } from "node:tls";
import type { Endpoint } from "./endpoint.ts";
import type { TlsMaterial } from "./tls-files.ts";

/** The options of `tls.connect` that verify the server at `endpoint`. */
export function tlsConnectOptions(endpoint: Endpoint, tls: TlsMaterial): ConnectionOptions {
  // Plain connections do not load TLS, which saves a millisecond.
  const { checkServerIdentity } = process.getBuiltinModule("node:tls");
  const name = tls.serverName ?? endpoint.serverName;
  return {
    secureContext: tls.secureContext,
    rejectUnauthorized: !tls.isUnverified,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
    // SNI does not allow an IP address (RFC 6066 section 3).
    ...(isIP(name) === 0 ? { servername: name } : {}),
  };
}
