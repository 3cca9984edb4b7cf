// Agents for `http.request` that use the appliance's certificate verifier and support HTTP proxies. Unlike the agents
// of node:https, they never resume a TLS session, because a resumed session is not verified again.
import type { Agent, AgentOptions, ClientRequestArgs } from "node:http";
import type { NetConnectOpts, Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { ConnectionOptions } from "node:tls";
import { connectTcp, formatHostPort } from "../address/index.ts";
import { type Environment, findHttpProxy } from "./http-proxy.ts";
import { connectToProxy, openTunnel } from "./tunnel.ts";

/** node:http is loaded on first use, so that etcdctl does not pay for it at startup. */
const http = () => process.getBuiltinModule("node:http");

interface TlsRoute {
  /**
   * Starts TLS over `options.socket` if a tunnel is open, and otherwise over a new connection to the request's address.
   */
  connect(options: ConnectionOptions): Duplex;
  /** The HTTP proxy for `host:port`; undefined to connect directly. */
  findProxy(target: string): URL | undefined;
}

export function createTlsAgent(options: AgentOptions, route: TlsRoute): Agent {
  const agent = Object.assign(new (http().Agent)(options), { protocol: "https:", defaultPort: 443 });
  agent.createConnection = (request: ClientRequestArgs, onSocket) => {
    const target = formatHostPort(request.host ?? "localhost", request.port ?? 443);
    const start = (socket?: Socket) => route.connect({ ...(request as ConnectionOptions), ...(socket && { socket }) });
    const proxy = request.socketPath === undefined ? route.findProxy(target) : undefined;
    if (proxy === undefined) return start();
    openTunnel(proxy, target)
      .then(start)
      .then(
        (socket) => onSocket?.(null, socket),
        (error: Error) => onSocket?.(error, undefined as never),
      );
    return undefined;
  };
  return agent;
}

/** Creates an agent for plain HTTP. Requests through a proxy carry absolute URLs (RFC 9112 section 3.2.2). */
export function createPlainAgent(options: AgentOptions, proxy: URL | undefined): Agent {
  const agent = new (http().Agent)({ ...options, ...(proxy && { proxyEnv: { HTTP_PROXY: proxy.href } }) });
  agent.createConnection = (request) =>
    proxy === undefined ? connectTcp(request as NetConnectOpts) : connectToProxy(proxy);
  return agent;
}

/** Agents for requests without TLS: a direct one, and one for the environment's HTTP proxy. */
export class PlainAgents {
  readonly direct: Agent;
  readonly #options: AgentOptions;
  readonly #env: Environment;
  #proxied: Agent | undefined;

  constructor(options: AgentOptions, env: Environment) {
    this.direct = createPlainAgent(options, undefined);
    this.#options = options;
    this.#env = env;
  }

  /** @throws {Error} if the environment has an invalid proxy URL */
  select(url: URL): Agent {
    const proxy = findHttpProxy(url, this.#env);
    if (proxy === undefined) return this.direct;
    this.#proxied ??= createPlainAgent(this.#options, proxy);
    return this.#proxied;
  }

  destroy(): void {
    this.direct.destroy();
    this.#proxied?.destroy();
  }
}
