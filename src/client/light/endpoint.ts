// The address of a server as users write it: "host:port", ":port", "http://host:port", "https://host:port",
// "unix:///run/etcd.sock", "unixs:///run/etcd.sock". After "unix:" or "unix://", a path without a leading slash is
// relative to the current directory, as in etcd: "unix://localhost:2379" is the file "localhost:2379".
import { formatHostPort, parseDialAddress } from "../../platform/address/index.ts";

/** "optional" means that TLS is used if the client has any TLS options. */
type TlsUse = "never" | "optional" | "always";

interface EndpointBase {
  /** The endpoint as the user wrote it. */
  readonly text: string;
  readonly tls: TlsUse;
  /** The name that the certificate must be valid for, unless the user gives another one. */
  readonly serverName: string;
}

export type Endpoint = EndpointBase &
  (
    | { readonly kind: "tcp"; readonly host: string; readonly port: number }
    | { readonly kind: "unix"; readonly path: string }
  );

const tlsOfScheme: Readonly<Record<string, TlsUse>> = {
  http: "never",
  https: "always",
  unix: "optional",
  unixs: "always",
};

/** @throws {TypeError} for an invalid endpoint */
export function parseEndpoint(text: string): Endpoint {
  const trimmed = text.trim();
  const unix = /^(unixs?):(?:\/\/)?([^?#]+)$/.exec(trimmed);
  if (unix !== null) {
    const [, scheme = "", path = ""] = unix;
    const serverName = path.slice(path.lastIndexOf("/") + 1);
    return { text, kind: "unix", path, serverName, tls: tlsOfScheme[scheme]! };
  }
  const tcp = parseDialAddress(trimmed);
  if (tcp === undefined || ![undefined, "http", "https"].includes(tcp.scheme)) {
    throw new TypeError(
      `Cannot use endpoint "${text}"; expected host:port, http://host:port, https://host:port, unix:///path or unixs:///path`,
    );
  }
  const { scheme, host, port } = tcp;
  const tls = scheme === undefined ? "optional" : tlsOfScheme[scheme]!;
  // Names in certificates lack the dot that makes a name absolute (RFC 6066 section 3).
  const serverName = host.replace(/\.$/, "");
  return { text, kind: "tcp", host, port, serverName, tls };
}

/** Returns the `:authority` header. It cannot be a path, so Unix sockets use "localhost", as in grpc-go. */
export function formatAuthority(endpoint: Endpoint): string {
  return endpoint.kind === "unix" ? "localhost" : formatHostPort(endpoint.host, endpoint.port);
}
