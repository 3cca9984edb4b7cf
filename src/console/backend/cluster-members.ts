// The state of every member, and the cluster's health, as `etcdctl console` sees them.
import { errorMessage } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { ConsoleHealth } from "../contract.ts";
import { type ClusterDeps, queryTimeoutMs as timeoutMs } from "./cluster-deps.ts";
import { isProtectedEnough } from "./endpoint-protection.ts";
import type { MemberLocator } from "./member-locator.ts";
import { checkHealth } from "./probe-server.ts";
import type { QueriedMember } from "./shown-facts.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];

interface EndpointStatus extends Omit<QueriedMember, "member"> {
  /** Empty if the member has not started, or may not be queried. */
  readonly endpoints: readonly string[];
}

export class ClusterMembers {
  readonly #deps: ClusterDeps;
  readonly #locator: MemberLocator;

  constructor(deps: ClusterDeps, locator: MemberLocator) {
    this.#deps = deps;
    this.#locator = locator;
  }

  /** @throws {StatusError} */
  async list(token: string | undefined): Promise<readonly etcdserverpb.Member[]> {
    const request = etcdserverpb.MemberListRequest.create();
    const { header, members } = await this.#deps.gateway.call(MemberList, request, { token, timeoutMs });
    // A gRPC proxy lists itself, without an ID.
    if (header && members.every(({ id }) => id !== 0n))
      this.#locator.remember({ clusterId: header.clusterId, members });
    return members;
  }

  /** @throws {StatusError} if the member list cannot be fetched */
  async query(token: string | undefined): Promise<(EndpointStatus & QueriedMember)[]> {
    const members = await this.list(token);
    const [statuses, { foreignUrls }] = await Promise.all([
      Promise.all(this.#deps.connect.clientOptions.endpoints.map((endpoint) => this.#status([endpoint], token))),
      this.#locator.survey(),
    ]);
    const locate = async ({ id, clientUrls }: etcdserverpb.Member): Promise<EndpointStatus> => {
      const given = statuses.find(({ status }) => status?.header?.memberId === id);
      if (given !== undefined || clientUrls.length === 0) return given ?? { endpoints: [] };
      const own = clientUrls.filter((url) => !foreignUrls.has(url));
      const usable = own.filter((url) => this.isProtected(url, token));
      if (usable.length > 0) return this.#status(usable, token);
      return { endpoints: [], unqueried: own.length === 0 ? "foreign" : "unprotected" };
    };
    return Promise.all(members.map(async (member) => ({ ...(await locate(member)), member })));
  }

  isProtected(url: string, token: string | undefined): boolean {
    const { clientOptions } = this.#deps.connect;
    const hasCredentials = token !== undefined || clientOptions.credentials !== undefined;
    return isProtectedEnough(url, { ...clientOptions, hasCredentials });
  }

  async health(): Promise<ConsoleHealth> {
    const { clusterId, voters } = await this.#locator.survey();
    const { clientOptions } = this.#deps.connect;
    const all = await Promise.all(voters.map(async (probe) => probe && (await checkHealth(probe, clientOptions))));
    let state: ConsoleHealth["state"] = all.includes("alarmed") ? "unhealthy" : "unavailable";
    if (all.includes("healthy")) state = all.every((one) => one === "healthy") ? "healthy" : "degraded";
    return { clusterId: clusterId?.toString(16), state };
  }

  async #status(endpoints: readonly string[], token: string | undefined): Promise<EndpointStatus> {
    const request = etcdserverpb.StatusRequest.create();
    try {
      return { endpoints, status: await this.#deps.gateway.call(Status, request, { token, endpoints, timeoutMs }) };
    } catch (error) {
      return { endpoints, failure: errorMessage(error) };
    }
  }
}
