// How the gRPC library reaches an endpoint. It opens the TCP connection; the tunnel through an HTTP proxy and TLS are
// those of the light client, as the library has its own rules for proxies and cannot use the verifier.
import { CallCredentials, ChannelCredentials, type ChannelOptions, type experimental } from "@grpc/grpc-js";
import { formatHostPort, parseUrlAddress } from "../../platform/address/index.ts";
import { openTunnel } from "../../platform/dial/index.ts";
import { type Endpoint, findEndpointProxy, formatAuthority, startTls, type TlsMaterial } from "../light/index.ts";

interface Route {
  readonly endpoint: Endpoint;
  readonly tls: TlsMaterial | undefined;
  readonly proxy: URL | undefined;
}

class RouteCredentials extends ChannelCredentials {
  readonly #route: Route;

  constructor(route: Route) {
    super();
    this.#route = route;
  }

  _isSecure(): boolean {
    return this.#route.tls !== undefined;
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  _createSecureConnector(): experimental.SecureConnector {
    const { endpoint, tls, proxy } = this.#route;
    return {
      async connect(socket) {
        const plain = proxy === undefined ? socket : await openTunnel(proxy, formatAuthority(endpoint), { socket });
        if (tls === undefined) return { socket: plain, secure: false };
        return { socket: await startTls(plain, { endpoint, tls }), secure: true };
      },
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy() {},
    };
  }
}

interface GrpcTransport {
  /** The address that the library dials: "host:port", "unix:/run/etcd.sock" or "unix:./file". */
  readonly target: string;
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/** @throws {Error} if the environment has an invalid proxy URL */
export function grpcTransport(endpoint: Endpoint, tls: TlsMaterial | undefined): GrpcTransport {
  const proxy = findEndpointProxy(endpoint);
  const credentials = new RouteCredentials({ endpoint, tls, proxy });
  const options = { "grpc.enable_http_proxy": 0 };
  if (endpoint.kind === "unix") {
    return {
      target: endpoint.path.startsWith("/") ? `unix:${endpoint.path}` : `unix:./${endpoint.path}`,
      credentials,
      options,
    };
  }
  const authority = formatAuthority(endpoint);
  if (proxy === undefined) return { target: authority, credentials, options };
  const { host, port } = parseUrlAddress(proxy);
  return {
    target: formatHostPort(host, port),
    credentials,
    options: { ...options, "grpc.default_authority": authority },
  };
}
