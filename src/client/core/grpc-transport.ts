// How the gRPC library reaches an endpoint. It opens the TCP connection. The lookup of the name, the tunnel through an
// HTTP proxy and TLS are those of the light client, as the library has its own rules for names and proxies, and cannot
// use the verifier.
import type { Socket } from "node:net";
import { CallCredentials, ChannelCredentials, type ChannelOptions, experimental } from "@grpc/grpc-js";
import { parseUrlAddress, sharedLookup } from "../../platform/address/index.ts";
import { openTunnel } from "../../platform/dial/index.ts";
import { type Endpoint, findEndpointProxy, formatAuthority, startTls, type TlsMaterial } from "../light/index.ts";

interface Route {
  readonly endpoint: Endpoint;
  readonly tls: TlsMaterial | undefined;
  readonly proxy: URL | undefined;
  /** Aborts the TCP connection, which the library cannot do while it dials. */
  readonly signal: AbortSignal;
  onSocket(socket: Socket): void;
}

const scheme = "etcd-appliance";
const addressOption = "etcd-appliance.address";

/** Returns the address in a channel's options as it is. The library passes all its fields to `net.connect`. */
class GivenAddress implements experimental.Resolver {
  #report: (() => void) | undefined;

  constructor(_target: unknown, listener: experimental.ResolverListener, options: ChannelOptions) {
    const addresses = [options[addressOption] as experimental.SubchannelAddress];
    this.#report = () => listener(experimental.statusOrFromValue([{ addresses }]), {}, null, "");
  }

  static getDefaultAuthority(): string {
    return "localhost";
  }

  updateResolution(): void {
    if (this.#report !== undefined) process.nextTick(this.#report);
    this.#report = undefined;
  }

  destroy(): void {}
}

experimental.registerResolver(scheme, GivenAddress);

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
    const { endpoint, tls, proxy, onSocket } = this.#route;
    return {
      async connect(socket) {
        onSocket(socket);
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
  readonly target: string;
  readonly credentials: ChannelCredentials;
  readonly options: ChannelOptions;
}

/** @throws {Error} if the environment has an invalid proxy URL */
export function grpcTransport(route: Omit<Route, "proxy">): GrpcTransport {
  const { endpoint, signal } = route;
  const proxy = findEndpointProxy(endpoint);
  const direct = endpoint.kind === "unix" ? { path: endpoint.path } : { host: endpoint.host, port: endpoint.port };
  const address = proxy === undefined ? direct : parseUrlAddress(proxy);
  return {
    target: `${scheme}:member`,
    credentials: new RouteCredentials({ ...route, proxy }),
    options: {
      [addressOption]: { ...address, lookup: sharedLookup, signal },
      "grpc.enable_http_proxy": 0,
      "grpc.default_authority": formatAuthority(endpoint),
    },
  };
}
