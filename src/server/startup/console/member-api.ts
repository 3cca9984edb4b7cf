// Data for a member's console: API responses with the caller's permissions, and the member's certificates, backups and
// audit log.
import { readFile } from "node:fs/promises";
import { LightClient, type TlsOptions } from "../../../client/light/index.ts";
import {
  backupVariableName,
  type ConsoleApi,
  type ConsoleBackups,
  type ConsoleCertificate,
  type ConsoleCertificates,
  type ConsoleFindings,
  type ConsoleHealth,
  type ConsoleHost,
  type ConsoleLeases,
  type ConsoleLeasesRequest,
  type ConsoleMembers,
  type ConsoleProxies,
  type ConsoleWriters,
  type ConsoleWritersRequest,
  callGateway,
  fetchCounters,
  findBackupDirectory,
  findWriters,
  listBackups,
  listLeases,
  queryProxies,
  runDoctor,
  toConsoleCertificate,
  toConsoleMembers,
  type Visitor,
} from "../../../console/index.ts";
import { applianceVersion, type Clock, errorMessage } from "../../../platform/base/index.ts";
import type { Settings } from "../../../platform/config/index.ts";
import { parseSans, readCertificates } from "../../../platform/tls/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import type { HttpHandler } from "../../../wire/http/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Member } from "../../core/index.ts";
import { tlsAsClient } from "../../process/index.ts";

const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];
/** Only the role root may see all users. */
const { UserList } = services["etcdserverpb.Auth"];

export interface MemberConsoleDeps {
  readonly member: Member;
  readonly settings: Settings;
  readonly clock: Clock;
}

interface MemberApiDeps extends MemberConsoleDeps {
  readonly gateway: HttpHandler;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** The maximum number of bytes read from the audit log, about 300,000 requests. Other work runs in between. */
const auditBytesMax = 64 * 1024 * 1024;

const elsewhere = "a member's console can only manage that member; use etcdctl console for the others";

/** The command that shows who changed a key. */
function writersCommand({ auditLog }: Settings): string {
  return auditLog === "journal"
    ? "journalctl -u etcd ETCD_EVENT=audit -o cat | etcdctl history KEY --audit-log -"
    : "etcdctl history KEY --audit-log FILE";
}

export class MemberConsoleApi implements ConsoleApi {
  readonly #deps: MemberApiDeps;

  constructor(deps: MemberApiDeps) {
    this.#deps = deps;
  }

  async host(): Promise<ConsoleHost> {
    const { member, settings } = this.#deps;
    const endpoints = settings.advertiseClientUrls.map(({ href }) => href).join(",");
    return {
      servedBy: "member",
      version: applianceVersion,
      needsLogin: member.users.isAuthEnabled,
      command: `etcdctl --endpoints=${endpoints}`,
      unanswered: this.#hasAuditFile ? {} : { writers: writersCommand(settings) },
    };
  }

  async members(visitor: Visitor): Promise<ConsoleMembers> {
    const { member, gateway, settings } = this.#deps;
    const { members } = await callGateway(gateway, { method: MemberList, visitor });
    const own = await callGateway(gateway, { method: Status, visitor });
    const tls = tlsAsClient(settings);
    const queried = await Promise.all(
      members.map(async (each) => {
        const [state, counters] = await Promise.all([
          each.id === member.id ? { status: own } : queryStatus(each, { tls, token: visitor.token }),
          each.clientUrls.length === 0 ? undefined : fetchCounters({ endpoints: each.clientUrls, tls }),
        ]);
        return { ...state, counters, member: each };
      }),
    );
    const mayAdminister = await this.#isPermitted(async () => this.#checkRoot(visitor));
    return { ...toConsoleMembers(queried), mayAdminister, servingId: String(member.id) };
  }

  leases(visitor: Visitor, request: ConsoleLeasesRequest): Promise<ConsoleLeases> {
    return listLeases(this.#deps.gateway, { visitor, request });
  }

  async health(): Promise<ConsoleHealth> {
    const { alarms, clusterId, id, raft, status } = this.#deps.member;
    if (raft.leader === 0n) return { clusterId: clusterId.toString(16), state: "unavailable" };
    const serves = alarms.active().length === 0 && status.diskFault === undefined;
    const isComplete = status.peers.every((peer) => peer.id === id || peer.isReachable);
    return { clusterId: clusterId.toString(16), state: !serves ? "unhealthy" : isComplete ? "healthy" : "degraded" };
  }

  /** Requires the root role: the list reveals hosts and their users. */
  async proxies(visitor: Visitor): Promise<ConsoleProxies<Date>> {
    const { clock, member, settings } = this.#deps;
    await this.#requireRoot(visitor);
    const started = member.status.peers.filter(({ name }) => name !== "");
    return queryProxies(started, { settings, issued: [], now: new Date(clock.wallMs()) });
  }

  /** Runs with the visitor's permissions. */
  async doctor(visitor: Visitor): Promise<ConsoleFindings> {
    const { gateway, settings } = this.#deps;
    const { members } = await callGateway(gateway, { method: MemberList, visitor });
    const isRoot = await this.#isPermitted(() => this.#requireRoot(visitor));
    const findings = await runDoctor({
      endpoints: members.flatMap(({ clientUrls }) => clientUrls.slice(0, 1)),
      tls: tlsAsClient(settings),
      token: visitor.token,
      backupDirectory: isRoot ? this.#backupDirectory : undefined,
    });
    return { findings, hasCheckedBackups: isRoot };
  }

  /** Requires the root role, like taking a snapshot. */
  async backups(visitor: Visitor): Promise<ConsoleBackups> {
    await this.#requireRoot(visitor);
    return listBackups(this.#backupDirectory, backupVariableName);
  }

  /** Requires the root role: the response reveals the names of other users. */
  async writers(visitor: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters> {
    const { settings } = this.#deps;
    await this.#requireRoot(visitor);
    if (!this.#hasAuditFile) {
      throw new StatusError(StatusCode.unimplemented, writersCommand(settings));
    }
    return findWriters([settings.auditLog], request, { bytesMax: auditBytesMax });
  }

  get #backupDirectory(): string {
    const { settings, env } = this.#deps;
    return findBackupDirectory(settings.dataDir, env);
  }

  get #hasAuditFile(): boolean {
    return this.#deps.settings.auditLog.includes("/");
  }

  /** @throws {StatusError} unless the visitor has the root role or authentication is disabled */
  async #requireRoot(visitor: Visitor): Promise<void> {
    // Every user's page sends this request. Check here first: a rejection by the gateway would be audited as an attempt
    // by the user.
    this.#checkRoot(visitor);
    await callGateway(this.#deps.gateway, { method: UserList, visitor });
  }

  /** Uses this member's state, which may be behind. @throws {StatusError} */
  #checkRoot({ token }: Visitor): void {
    const { users } = this.#deps.member;
    if (users.isAuthEnabled) users.check(users.identify({ token, commonName: () => undefined }), { to: "administer" });
  }

  #isPermitted(check: () => Promise<void>): Promise<boolean> {
    return check().then(
      () => true,
      () => false,
    );
  }

  async member(id: bigint): Promise<HttpHandler> {
    if (id === this.#deps.member.id) return this.#deps.gateway;
    throw new StatusError(StatusCode.unimplemented, elsewhere);
  }

  /** Requires permission to list members, which every authenticated user has. */
  async certificates(visitor: Visitor): Promise<ConsoleCertificates> {
    const { gateway, settings } = this.#deps;
    await callGateway(gateway, { method: MemberList, visitor });
    const { certFile, peerCertFile, trustedCaFile, peerTrustedCaFile } = settings;
    const wanted = new Map<string, ConsoleCertificate["kind"]>([
      ...[trustedCaFile, peerTrustedCaFile].map((file) => [file, "authority"] as const),
      [peerCertFile, "peer"],
      [certFile, "server"],
    ]);
    wanted.delete("");
    const failures: string[] = [];
    const certificates: ConsoleCertificate[] = [];
    for (const [file, kind] of wanted) {
      try {
        certificates.push(await this.#certificate(file, kind));
      } catch (error) {
        failures.push(`${kind}: ${errorMessage(error)}`);
      }
    }
    return { certificates, failures };
  }

  async #certificate(file: string, kind: ConsoleCertificate["kind"]): Promise<ConsoleCertificate> {
    const { clock, settings } = this.#deps;
    const certificate = readCertificates({ path: file, setting: kind }, await readFile(file))[0]!;
    const { dns, ip } = parseSans(certificate);
    const subject = certificate.subject.replaceAll("\n", ", ");
    const holder = kind === "authority" ? subject : settings.name;
    const end = certificate.validToDate;
    return toConsoleCertificate({ holder, kind, hosts: [...dns, ...ip], end }, clock.wallMs());
  }
}

/** Status timeout. A member that exceeds it is shown without its state. */
const requestTimeoutMs = 3_000;

/** The status of another member, with the visitor's token. */
async function queryStatus(
  member: etcdserverpb.Member,
  { tls, token }: { readonly tls: TlsOptions; readonly token: string | undefined },
): Promise<{ readonly status?: etcdserverpb.StatusResponse; readonly failure?: string }> {
  if (member.clientUrls.length === 0) return {};
  const client = new LightClient({ endpoints: member.clientUrls, tls, whenUnreachable: "fail" });
  try {
    const request = etcdserverpb.StatusRequest.create();
    const metadata = token === undefined ? [] : [["token", token] as const];
    return { status: await client.unary(Status, request, { timeoutMs: requestTimeoutMs, metadata }) };
  } catch (error) {
    const { cause, message } = error as Error;
    return { failure: cause instanceof Error ? cause.message : message };
  } finally {
    client.close();
  }
}
