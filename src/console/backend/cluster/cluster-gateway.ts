import { type ClientOptions, withRealMembers } from "../../../client/light/index.ts";
import type { Clock, Logger } from "../../../platform/base/index.ts";
import { Cluster, plainMethods } from "../../../proxy/grpc/index.ts";
import { LocalCalls } from "../../../wire/grpc/index.ts";
import { type HttpHandler, jsonGateway } from "../../../wire/http/index.ts";
import type { MethodDescriptor } from "../../../wire/protobuf/index.ts";

interface GatewayDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The request size limit if the options set none. It equals the client library's default. */
const requestBytesDefault = 2 * 1024 * 1024;

interface Connected {
  readonly cluster: Cluster;
  readonly handler: HttpHandler;
}

interface GatewayCallOptions {
  /** The token of a logged-in visitor. */
  readonly token: string | undefined;
  readonly timeoutMs: number;
  /** One member's endpoints; the whole cluster by default. */
  readonly endpoints?: readonly string[];
}

/**
 * A cluster's API as JSON. Calls go to members over gRPC, so their own gateways, which differ by version, are not
 * needed. Calls without a visitor's token run as the user in the options.
 */
export class ClusterGateway {
  readonly #options: ClientOptions;
  readonly #deps: GatewayDeps;
  /** Caches the connections by their endpoints, and by whether they use the configured credentials. */
  readonly #connected = new Map<string, Connected>();

  constructor(options: ClientOptions, deps: GatewayDeps) {
    this.#options = options;
    this.#deps = deps;
  }

  /** @param endpoints - of one member; the whole cluster by default */
  handler(endpoints?: readonly string[]): HttpHandler {
    return (request) => {
      const sent = request.headers.get("authorization");
      if (sent === undefined) return this.#connect(sent, endpoints).handler(request);
      // Websockets send the token with this prefix.
      const token = sent.replace(/^Bearer /, "");
      const headers = new Map(request.headers).set("authorization", token);
      return this.#connect(token, endpoints).handler({ ...request, headers });
    };
  }

  /** @throws {StatusError} */
  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    { token, timeoutMs, endpoints }: GatewayCallOptions,
  ): Promise<Response> {
    const metadata = token === undefined ? [] : [["token", token] as const];
    const { cluster } = this.#connect(token, endpoints);
    return cluster.callAsUser(method, request, withRealMembers({ timeoutMs, metadata }));
  }

  close(): void {
    for (const { cluster } of this.#connected.values()) cluster.close();
    this.#connected.clear();
  }

  #connect(token: string | undefined, endpoints = this.#options.endpoints): Connected {
    const { credentials, ...anonymous } = this.#options;
    const hasUser = credentials !== undefined && token === undefined;
    const id = JSON.stringify([hasUser, endpoints]);
    const known = this.#connected.get(id);
    if (known !== undefined) return known;
    const options = hasUser ? { ...anonymous, credentials } : anonymous;
    const cluster = new Cluster({ ...options, endpoints }, { ...this.#deps, reportsDialErrors: true });
    const connected = { cluster, handler: this.#gatewayTo(cluster) };
    this.#connected.set(id, connected);
    return connected;
  }

  #gatewayTo(cluster: Cluster): HttpHandler {
    const { clock, logger } = this.#deps;
    const receiveBytesMax = this.#options.sendBytesMax ?? requestBytesDefault;
    const methods = plainMethods(cluster);
    const calls = new LocalCalls(methods, { clock, logger, maxReceiveBytes: receiveBytesMax });
    // The visitor's certificate, if any, is for the console and not for the cluster.
    return jsonGateway({ calls, clock, receiveBytesMax, isAuthEnabled: () => false });
  }
}
