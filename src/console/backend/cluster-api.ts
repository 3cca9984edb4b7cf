// The console API of `etcdctl console`: data about any cluster, and about this machine.
import { backupDirectoryDefault } from "../../admin/backup/settings.ts";
import type { ConnectOptions } from "../../admin/connection.ts";
import { diagnose } from "../../admin/doctor/doctor.ts";
import type { ClientTls } from "../../admin/doctor/examine.ts";
import type { BackupCheck } from "../../admin/doctor/examine-backups.ts";
import { fetchPage } from "../../admin/fetch-page.ts";
import { applianceVersion, errorMessage, etcdErrors } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import type { HttpHandler } from "../../wire/http/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../wire/protobuf/index.ts";
import type {
  ConsoleBackups,
  ConsoleCertificate,
  ConsoleCertificates,
  ConsoleFindings,
  ConsoleHealth,
  ConsoleHost,
  ConsoleLeases,
  ConsoleLeasesRequest,
  ConsoleMembers,
  ConsoleProxies,
  ConsoleWriters,
  ConsoleWritersRequest,
} from "../contract.ts";
import { fetchCounters } from "./activity.ts";
import type { ConsoleApi, Visitor } from "./console-handler.ts";
import { listLeases } from "./leases.ts";
import { listBackups } from "./reports.ts";
import { type CertificateFacts, type QueriedMember, toConsoleCertificate, toConsoleMembers } from "./shown-facts.ts";
import { findWriters } from "./writers.ts";

const { Range } = services["etcdserverpb.KV"];
const { UserList } = services["etcdserverpb.Auth"];

/** The part of `ClusterGateway` that is used here. That class is in a separate bundle, which imports this module. */
interface Gateway {
  handler(endpoints?: readonly string[]): HttpHandler;
  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: { readonly token: string | undefined; readonly timeoutMs: number; readonly endpoints?: readonly string[] },
  ): Promise<Response>;
}

interface ClusterApiDeps {
  readonly connect: ConnectOptions;
  readonly gateway: Gateway;
  /** The CN of the command's client certificate. */
  readonly commonName: string | undefined;
  /** Whether visitors need the console's password. Otherwise every user of this machine is a visitor. */
  readonly hasPassword: boolean;
  /** See `ConsoleHost.command`. */
  readonly command: string;
  readonly clientTls: ClientTls;
  readonly backups: BackupCheck;
  readonly auditLogs: readonly string[];
  /** Returns the wall-clock time. */
  readonly now: () => Date;
  /** Lists the certificates that this machine's CA has issued or, without a CA, that of its member. */
  listLocalCertificates(): Promise<readonly CertificateFacts[]>;
  listProxies(members: readonly etcdserverpb.Member[]): Promise<ConsoleProxies<Date>>;
}

const auditLogCommand = "etcdctl console --audit-log FILE";

/** Timeout for checking whether a login is required. The page cannot send requests until it knows. */
const authCheckMs = 3_000;

export class ClusterConsoleApi implements ConsoleApi {
  readonly #deps: ClusterApiDeps;
  readonly #members: Members;

  constructor(deps: ClusterApiDeps) {
    this.#deps = deps;
    this.#members = new Members(deps);
  }

  async host(): Promise<ConsoleHost> {
    const { auditLogs, command, connect } = this.#deps;
    const { credentials } = connect.clientOptions;
    const needsLogin = credentials === undefined && (await this.#isLoginRequired());
    const user = credentials === undefined && !needsLogin ? await this.#findCertificateUser() : undefined;
    return {
      servedBy: "etcdctl",
      version: applianceVersion,
      needsLogin,
      ...(user && { user }),
      ...(credentials !== undefined && "user" in credentials && { user: credentials.user }),
      command,
      unanswered: auditLogs.length > 0 ? {} : { writers: auditLogCommand },
    };
  }

  members({ token }: Visitor): Promise<ConsoleMembers> {
    return this.#members.list(token);
  }

  leases(visitor: Visitor, request: ConsoleLeasesRequest): Promise<ConsoleLeases> {
    return listLeases(this.#deps.gateway.handler(), { visitor, request });
  }

  async health(): Promise<ConsoleHealth> {
    const { clientOptions } = this.#deps.connect;
    const members = await this.#members.query(undefined).catch(() => undefined);
    const voters = members?.filter(({ member }) => !member.isLearner).map(({ endpoints }) => endpoints);
    const probe = (path: string): Promise<boolean[]> =>
      Promise.all(
        (voters ?? clientOptions.endpoints.map((endpoint) => [endpoint])).map((endpoints) =>
          fetchPage({ ...clientOptions, endpoints }, { path, timeoutMs: statusTimeoutMs }).then(
            ({ status }) => status === 200,
            () => false,
          ),
        ),
      );
    const results = await probe("/health");
    let state: ConsoleHealth["state"] = results.includes(false) ? "degraded" : "healthy";
    if (!results.includes(true)) {
      state = (await probe("/health?exclude=NOSPACE&exclude=CORRUPT")).includes(true) ? "unhealthy" : "unavailable";
    }
    return { clusterId: members?.find(({ status }) => status)?.status?.header?.clusterId.toString(16), state };
  }

  async proxies({ token }: Visitor): Promise<ConsoleProxies<Date>> {
    await this.#authorizeLocalFiles(token);
    return this.#deps.listProxies((await this.#members.query(token)).map(({ member }) => member));
  }

  async doctor({ token }: Visitor): Promise<ConsoleFindings> {
    const { clientTls, backups, now } = this.#deps;
    const endpoints = await this.#endpoints(token);
    const local = (await this.#mayReadLocalFiles(token)) ? { clientTls, backups } : {};
    return { findings: await diagnose({ connect: this.#connectAs(token), endpoints, now, ...local }) };
  }

  async certificates({ token }: Visitor): Promise<ConsoleCertificates> {
    const [endpoints, withIssued] = await Promise.all([this.#endpoints(token), this.#mayReadLocalFiles(token)]);
    return findCertificates({ ...this.#deps, endpoints, withIssued });
  }

  async backups({ token }: Visitor): Promise<ConsoleBackups> {
    await this.#authorizeLocalFiles(token);
    return listBackups(this.#deps.backups.path || backupDirectoryDefault);
  }

  async writers({ token }: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters> {
    const files = this.#deps.auditLogs;
    if (files.length === 0) throw new StatusError(StatusCode.unimplemented, auditLogCommand);
    await this.#authorizeLocalFiles(token);
    return findWriters(files, request);
  }

  async member(id: bigint, { token }: Visitor): Promise<HttpHandler> {
    const endpoints = await this.#members.endpointsOf(id, token);
    if (endpoints !== undefined) return this.#deps.gateway.handler(endpoints);
    const text = `there is no started member ${id.toString(16)}`;
    throw new StatusError(StatusCode.notFound, text);
  }

  /**
   * Checks that the visitor may see this machine's files, which are read with the permissions of etcdctl's user. A
   * visitor who gave the console's password may. Otherwise the visitor must be a cluster administrator, which is tested
   * by listing the users.
   * @throws {StatusError} the cluster's error, also if it cannot be reached
   */
  async #authorizeLocalFiles(token: string | undefined): Promise<void> {
    const { gateway, hasPassword } = this.#deps;
    if (hasPassword) return;
    const request = etcdserverpb.AuthUserListRequest.create();
    await gateway.call(UserList, request, { token, timeoutMs: authCheckMs });
  }

  #mayReadLocalFiles(token: string | undefined): Promise<boolean> {
    return this.#authorizeLocalFiles(token).then(
      () => true,
      () => false,
    );
  }

  /** One endpoint per member. Falls back to the command line's endpoints while the cluster does not respond. */
  async #endpoints(token: string | undefined): Promise<readonly string[]> {
    const { endpoints } = this.#deps.connect.clientOptions;
    return this.#members.endpoints(token).catch(() => endpoints);
  }

  /** The connection settings for a visitor. With `via`, a reverse proxy does not apply its host user. */
  #connectAs(token: string | undefined): ConnectOptions {
    const { connect } = this.#deps;
    const via = ["via", "2 etcd-console"] as const;
    if (token === undefined) return { ...connect, options: { ...connect.options, metadata: [via] } };
    const { credentials: _, ...clientOptions } = connect.clientOptions;
    const options = { ...connect.options, metadata: [via, ["token", token] as const] };
    return { ...connect, clientOptions, options };
  }

  /** The client certificate names a user only while authentication is enabled. */
  async #findCertificateUser(): Promise<string | undefined> {
    const { commonName, gateway } = this.#deps;
    if (commonName === undefined) return undefined;
    const options = { token: undefined, timeoutMs: authCheckMs };
    return gateway
      .call(services["etcdserverpb.Auth"].AuthStatus, etcdserverpb.AuthStatusRequest.create(), options)
      .then(
        ({ enabled }) => (enabled ? commonName : undefined),
        (error) => (errorMessage(error) === etcdErrors.PermissionDenied.message ? commonName : undefined),
      );
  }

  /** Whether authentication is enabled and this client is not identified as a user. */
  async #isLoginRequired(): Promise<boolean> {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    const options = { token: undefined, timeoutMs: authCheckMs };
    try {
      await this.#deps.gateway.call(Range, request, options);
      return false;
    } catch (error) {
      return errorMessage(error) === etcdErrors.UserEmpty.message;
    }
  }
}

// The state of every member, queried at the endpoints of the command line where possible: those may lead through a
// tunnel or another network than the advertised ones.

const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];

/** Status timeout. A member that exceeds it is shown without its state. */
const statusTimeoutMs = 3_000;

type MembersDeps = Pick<ClusterApiDeps, "connect" | "gateway">;

interface EndpointStatus extends Omit<QueriedMember, "member"> {
  readonly endpoints: readonly string[];
}

class Members {
  readonly #deps: MembersDeps;

  constructor(deps: MembersDeps) {
    this.#deps = deps;
  }

  /** @throws {StatusError} if the member list cannot be fetched */
  async list(token: string | undefined): Promise<ConsoleMembers> {
    const { clientOptions } = this.#deps.connect;
    const withCounters = (await this.query(token)).map(async (queried) => ({
      ...queried,
      counters: queried.status && (await fetchCounters({ ...clientOptions, endpoints: queried.endpoints })),
    }));
    return toConsoleMembers(await Promise.all(withCounters));
  }

  /** The endpoints of a member; undefined if it is unknown or has not started. @throws {StatusError} */
  async endpointsOf(id: bigint, token: string | undefined): Promise<readonly string[] | undefined> {
    const endpoints = (await this.query(token)).find(({ member }) => member.id === id)?.endpoints;
    return endpoints?.length === 0 ? undefined : endpoints;
  }

  /** One endpoint for each member that has any. @throws {StatusError} */
  async endpoints(token: string | undefined): Promise<readonly string[]> {
    return (await this.query(token)).flatMap(({ endpoints }) => endpoints.slice(0, 1));
  }

  async query(token: string | undefined): Promise<(EndpointStatus & QueriedMember)[]> {
    const { gateway, connect } = this.#deps;
    const { endpoints } = connect.clientOptions;
    const request = etcdserverpb.MemberListRequest.create();
    const [{ members }, statuses] = await Promise.all([
      gateway.call(MemberList, request, { token, timeoutMs: statusTimeoutMs }),
      Promise.all(endpoints.map((endpoint) => this.#status([endpoint], token))),
    ]);
    return Promise.all(
      members.map(async (member) => {
        const known = statuses.find(({ status }) => status?.header?.memberId === member.id);
        if (known !== undefined) return { ...known, member };
        if (member.clientUrls.length > 0) {
          return { ...(await this.#status(member.clientUrls, token)), member };
        }
        return { member, endpoints: [], failure: "it has not started yet" };
      }),
    );
  }

  async #status(endpoints: readonly string[], token: string | undefined): Promise<EndpointStatus> {
    const request = etcdserverpb.StatusRequest.create();
    const options = { token, endpoints, timeoutMs: statusTimeoutMs };
    try {
      const status = await this.#deps.gateway.call(Status, request, options);
      return { endpoints, status };
    } catch (error) {
      return { endpoints, failure: errorMessage(error) };
    }
  }
}

// The certificates that members present, and those that this machine's CA has issued.

const certificateTimeoutMs = 3_000;

interface CertificateQuery extends ClusterApiDeps {
  readonly endpoints: readonly string[];
  /** Includes the certificates that this machine's CA has issued. */
  readonly withIssued: boolean;
}

async function findCertificates(query: CertificateQuery): Promise<ConsoleCertificates> {
  const failures: string[] = [];
  const recordFailure = (about: string) => (error: Error) => {
    failures.push(`${about}: ${error.message}`);
    return [];
  };
  const { endpoints, withIssued, listLocalCertificates, now } = query;
  const found = await Promise.all([
    ...endpoints.map((endpoint) => fetchCertificate(endpoint, query).catch(recordFailure(endpoint))),
    (withIssued ? listLocalCertificates() : Promise.resolve([])).then(
      (issued) => issued.map((facts) => toConsoleCertificate(facts, now().getTime())),
      recordFailure("this machine"),
    ),
  ]);
  return { certificates: found.flat(), failures };
}

/** The certificate that a member presents; none without TLS. */
async function fetchCertificate(endpoint: string, { connect, now }: CertificateQuery): Promise<ConsoleCertificate[]> {
  const options = { ...connect.clientOptions, endpoints: [endpoint] };
  const { certificate } = await fetchPage(options, { path: "/version", timeoutMs: certificateTimeoutMs });
  if (certificate === undefined) return [];
  const { end, hosts } = certificate;
  const facts = { holder: endpoint, kind: "server", hosts, end } as const;
  return [toConsoleCertificate(facts, now().getTime())];
}
