import { type ClientOptions, type Metadata, withRealMembers } from "../../../client/light/index.ts";
import type { Clock, Logger } from "../../../platform/base/index.ts";
import { Cluster, plainMethods } from "../../../proxy/grpc/index.ts";
import { LocalCalls } from "../../../wire/grpc/index.ts";
import { type HttpHandler, jsonGateway } from "../../../wire/http/index.ts";
import type { MethodDescriptor } from "../../../wire/protobuf/index.ts";
import { isProtectedEnough } from "../../index.ts";

interface GatewayDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The request size limit if the options set none. It equals the client library's default. */
const requestBytesDefault = 2 * 1024 * 1024;

interface Connected {
  readonly cluster: Cluster;
  readonly handler: HttpHandler;
  readonly route: Route;
}

/** Calls share connections if they have the same route. */
interface Route {
  /** Whether calls run as the user in the options. */
  readonly hasUser: boolean;
  /** Whether calls may contain a token or a password. */
  readonly hasCredentials: boolean;
  /** One member's endpoints; undefined for the whole cluster. */
  readonly endpoints: readonly string[] | undefined;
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
  readonly #connected = new Map<string, Connected>();
  #followed: readonly string[] = [];

  constructor(options: ClientOptions, deps: GatewayDeps) {
    this.#options = options;
    this.#deps = deps;
  }

  /** @param endpoints - of one member; the whole cluster by default */
  handler(endpoints?: readonly string[]): HttpHandler {
    return (request) => {
      const sent = request.headers.get("authorization");
      if (sent === undefined) return this.#connect(sent, { endpoints, path: request.path }).handler(request);
      // Websockets send the token with this prefix.
      const token = sent.replace(/^Bearer /, "");
      const headers = new Map(request.headers).set("authorization", token);
      return this.#connect(token, { endpoints }).handler({ ...request, headers });
    };
  }

  /** @throws {StatusError} */
  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    { token, timeoutMs, endpoints }: GatewayCallOptions,
  ): Promise<Response> {
    const metadata = token === undefined ? [] : [["token", token] as const];
    const { cluster } = this.#connect(token, { endpoints });
    return cluster.callAsUser(method, request, withRealMembers({ timeoutMs, metadata }));
  }

  /** Lets calls to the whole cluster, including running watches, move to these URLs if the given endpoints fail. */
  follow(urls: readonly string[]): void {
    if (urls.join() === this.#followed.join()) return;
    this.#followed = urls;
    for (const { cluster, route } of this.#connected.values()) cluster.useEndpoints(this.#listEndpoints(route));
  }

  /** Closes the connections to former members, which would be dialled forever. */
  forget(urls: ReadonlySet<string>): void {
    for (const [id, { cluster, route }] of this.#connected) {
      if (!route.endpoints?.some((url) => urls.has(url))) continue;
      cluster.close();
      this.#connected.delete(id);
    }
  }

  /** The token of the user in the options, if there is one. @throws {StatusError} if the login fails */
  listOwnCredentials(timeoutMs: number): Promise<Metadata> {
    return this.#connect(undefined, {}).cluster.asUser({ timeoutMs }, async ({ metadata = [] }) => metadata);
  }

  close(): void {
    for (const { cluster } of this.#connected.values()) cluster.close();
    this.#connected.clear();
  }

  #connect(
    token: string | undefined,
    { endpoints, path = "" }: { readonly endpoints?: readonly string[] | undefined; readonly path?: string },
  ): Connected {
    const { credentials, ...anonymous } = this.#options;
    const hasUser = credentials !== undefined && token === undefined;
    const hasCredentials = hasUser || token !== undefined || path.split("/")[2] === "auth";
    const route = { hasUser, hasCredentials, endpoints };
    return this.#connected.getOrInsertComputed(JSON.stringify(route), () => {
      const options = { ...anonymous, ...(hasUser && { credentials }), endpoints: this.#listEndpoints(route) };
      const cluster = new Cluster(options, { ...this.#deps, reportsDialErrors: true });
      return { cluster, route, handler: this.#gatewayTo(cluster) };
    });
  }

  #listEndpoints({ endpoints, hasCredentials }: Route): readonly string[] {
    const usable = this.#followed.filter((url) => isProtectedEnough(url, { ...this.#options, hasCredentials }));
    return endpoints ?? [...new Set([...this.#options.endpoints, ...usable])];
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
