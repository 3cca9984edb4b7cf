// The console API of `etcdctl console`: data about any cluster, and about this machine.
import { backupDirectoryDefault } from "../../admin/backup/settings.ts";
import { diagnose } from "../../admin/doctor/doctor.ts";
import type { ClientTls } from "../../admin/doctor/examine.ts";
import type { BackupCheck } from "../../admin/doctor/examine-backups.ts";
import { applianceVersion } from "../../platform/base/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import type { HttpHandler } from "../../wire/http/index.ts";
import type { etcdserverpb } from "../../wire/protobuf/index.ts";
import type {
  ConsoleBackups,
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
import { type AccessDeps, ClusterAccess } from "./cluster-access.ts";
import { findCertificates } from "./cluster-certificates.ts";
import { ClusterMembers } from "./cluster-members.ts";
import type { ConsoleApi, Visitor } from "./console-handler.ts";
import { listLeases } from "./leases.ts";
import { MemberLocator } from "./member-locator.ts";
import { listBackups } from "./reports.ts";
import { type CertificateFacts, toConsoleMembers } from "./shown-facts.ts";
import { findWriters } from "./writers.ts";

interface ClusterApiDeps extends AccessDeps {
  /** Whether visitors need the console's password. Otherwise every user of this machine is a visitor. */
  readonly hasPassword: boolean;
  /** See `ConsoleHost.command`. */
  readonly command: string;
  readonly clientTls: ClientTls;
  readonly backups: BackupCheck;
  readonly auditLogs: readonly string[];
  /** Lists the certificates that this machine's CA has issued or, without a CA, that of its member. */
  listLocalCertificates(): Promise<readonly CertificateFacts[]>;
  listProxies(members: readonly etcdserverpb.Member[]): Promise<ConsoleProxies<Date>>;
}

interface ReportScope {
  readonly endpoints: readonly string[];
  readonly withLocal: boolean;
  readonly lacksLogin: boolean;
}

const auditLogCommand = "etcdctl console --audit-log FILE";

export class ClusterConsoleApi implements ConsoleApi {
  readonly #deps: ClusterApiDeps;
  readonly #locator: MemberLocator;
  readonly #members: ClusterMembers;
  readonly #access: ClusterAccess;

  constructor(deps: ClusterApiDeps) {
    this.#deps = deps;
    this.#locator = new MemberLocator(deps);
    this.#members = new ClusterMembers(deps, this.#locator);
    this.#access = new ClusterAccess(deps);
  }

  /** Finds the members, in case the endpoints fail before the first visit. */
  async findMembers(): Promise<void> {
    await this.#locator.survey();
  }

  async host({ token }: Visitor): Promise<ConsoleHost> {
    const { auditLogs, command } = this.#deps;
    const isAuthEnabled = await this.#locator.isAuthEnabled();
    const access = await this.#access.describe(isAuthEnabled);
    // Upstream etcd may list its members only after a login.
    if (isAuthEnabled === undefined) void this.#members.list(token).catch(() => {});
    const unanswered = auditLogs.length > 0 ? {} : { writers: auditLogCommand };
    return { servedBy: "etcdctl", version: applianceVersion, ...access, command, unanswered };
  }

  async members({ token }: Visitor): Promise<ConsoleMembers> {
    const { clientOptions } = this.#deps.connect;
    const [queried, mayAdminister] = await Promise.all([this.#members.query(token), this.#access.mayAdminister(token)]);
    const withCounters = queried.map(async (one) => ({
      ...one,
      counters: one.status && (await fetchCounters({ ...clientOptions, endpoints: one.endpoints })),
    }));
    return { ...toConsoleMembers(await Promise.all(withCounters)), mayAdminister };
  }

  leases(visitor: Visitor, request: ConsoleLeasesRequest): Promise<ConsoleLeases> {
    return listLeases(this.#deps.gateway.handler(), { visitor, request });
  }

  health(): Promise<ConsoleHealth> {
    return this.#members.health();
  }

  async proxies({ token }: Visitor): Promise<ConsoleProxies<Date>> {
    await this.#authorizeLocalFiles(token);
    return this.#deps.listProxies((await this.#members.list(token)).filter(({ name }) => name !== ""));
  }

  async doctor({ token }: Visitor): Promise<ConsoleFindings> {
    const { clientTls, backups, now } = this.#deps;
    const { foreignUrls, isAuthEnabled } = await this.#locator.survey();
    const { endpoints, withLocal, lacksLogin } = await this.#findScope(token, isAuthEnabled);
    const findings = await diagnose({
      connect: await this.#access.connectAs(token, { isUpstream: isAuthEnabled === undefined }),
      endpoints,
      now,
      isPolled: true,
      lacksLogin,
      mayQuery: (url) => !foreignUrls.has(url) && this.#members.isProtected(url, token),
      ...(withLocal && { clientTls, backups }),
    });
    return { findings, hasCheckedBackups: withLocal };
  }

  async certificates({ token }: Visitor): Promise<ConsoleCertificates> {
    const { connect, listLocalCertificates, now } = this.#deps;
    const { endpoints, withLocal } = await this.#findScope(token, await this.#locator.isAuthEnabled());
    const listIssued = withLocal ? listLocalCertificates : async () => [];
    return findCertificates(endpoints, { clientOptions: connect.clientOptions, listIssued, now: now() });
  }

  async backups({ token }: Visitor): Promise<ConsoleBackups> {
    await this.#authorizeLocalFiles(token);
    return listBackups(this.#deps.backups.path || backupDirectoryDefault, "--backup");
  }

  async writers({ token }: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters> {
    const files = this.#deps.auditLogs;
    if (files.length === 0) throw new StatusError(StatusCode.unimplemented, auditLogCommand);
    await this.#authorizeLocalFiles(token);
    return findWriters(files, request);
  }

  async member(id: bigint, { token }: Visitor): Promise<HttpHandler> {
    const { endpoints = [] } = (await this.#members.query(token)).find(({ member }) => member.id === id) ?? {};
    if (endpoints.length > 0) return this.#deps.gateway.handler(endpoints);
    throw new StatusError(
      StatusCode.notFound,
      `there is no started member ${id.toString(16)} that the console may call`,
    );
  }

  /**
   * Checks that the visitor may see this machine's files, which are read with the permissions of etcdctl's user. A
   * visitor who gave the console's password may. Otherwise the visitor must be a cluster administrator.
   * @throws {StatusError} the cluster's error, also if it cannot be reached
   */
  async #authorizeLocalFiles(token: string | undefined): Promise<void> {
    if (!this.#deps.hasPassword) await this.#access.requireRoot(token);
  }

  /**
   * What a report covers: one endpoint per member, and this machine's files if the visitor may see them. Without a
   * login or a response, it has the endpoints of the command line. A login needs a quorum, so none is required.
   */
  async #findScope(token: string | undefined, isAuthEnabled: boolean | undefined): Promise<ReportScope> {
    const { connect, hasPassword } = this.#deps;
    const given = connect.clientOptions.endpoints;
    if (token === undefined && isAuthEnabled && (await this.#access.describe(true)).needsLogin) {
      return { endpoints: given, withLocal: hasPassword, lacksLogin: true };
    }
    const [members, local] = await Promise.allSettled([this.#members.query(token), this.#authorizeLocalFiles(token)]);
    const endpoints = members.status === "rejected" ? given : members.value.flatMap((one) => one.endpoints.slice(0, 1));
    return { endpoints, withLocal: local.status === "fulfilled", lacksLogin: false };
  }
}
