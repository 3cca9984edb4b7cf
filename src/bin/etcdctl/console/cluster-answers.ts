// Data about the cluster and this machine for `etcdctl console`.

import { backupDirectoryDefault } from "../../../admin/backup/settings.ts";
import { certificatesHere } from "../../../admin/certs/show.ts";
import { findingsAt } from "../../../admin/doctor/doctor.ts";
import { fetchPage } from "../../../admin/fetch-page.ts";
import type { ClusterGateway } from "../../../console/backend/cluster/index.ts";
import { backupsIn, findWriters } from "../../../console/backend/reports.ts";
import {
  type AskedMember,
  type ConsoleAnswers,
  type ConsoleBackups,
  type ConsoleCertificate,
  type ConsoleCertificates,
  type ConsoleFindings,
  type ConsoleHost,
  type ConsoleMembers,
  type ConsoleWriters,
  type ConsoleWritersRequest,
  shownCertificate,
  shownMembers,
  type Visitor,
} from "../../../console/index.ts";
import { applianceVersion, etcdErrors } from "../../../platform/base/index.ts";
import type { CliInvocation, FlagValues } from "../../../platform/cli/index.ts";
import { StatusCode, StatusError } from "../../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import type { Setting } from "../connection.ts";

const { Range } = services["etcdserverpb.KV"];
const { UserList } = services["etcdserverpb.Auth"];

interface AnswersDeps {
  readonly invocation: CliInvocation;
  readonly setting: Setting;
  readonly gateway: ClusterGateway;
  /** Whether visitors need the console's password. Otherwise every user of this machine is a visitor. */
  readonly hasPassword: boolean;
}

const withoutLog = "etcdctl console --audit-log FILE";

/** Timeout for checking whether a login is required. The page cannot send requests until it knows. */
const userLookMs = 3_000;

export class ClusterAnswers implements ConsoleAnswers {
  readonly #deps: AnswersDeps;
  readonly #members: Members;

  constructor(deps: AnswersDeps) {
    this.#deps = deps;
    this.#members = new Members(deps);
  }

  async host(): Promise<ConsoleHost> {
    const { invocation, setting } = this.#deps;
    const { credentials } = setting.clientOptions;
    return {
      servedBy: "etcdctl",
      version: applianceVersion,
      needsLogin: credentials === undefined && (await this.#isUserWanted()),
      ...(credentials !== undefined && { user: credentials.user }),
      command: commandOf(invocation.flags),
      unanswered: invocation.flags.list("audit-log").length > 0 ? {} : { writers: withoutLog },
    };
  }

  members({ token }: Visitor): Promise<ConsoleMembers> {
    return this.#members.list(token);
  }

  async doctor({ token }: Visitor): Promise<ConsoleFindings> {
    const { invocation } = this.#deps;
    const endpoints = await this.#endpoints(token);
    const setting = this.#settingFor(token);
    const isClusterOnly = !(await this.#maySeeMachine(token));
    return { findings: await findingsAt(endpoints, { ...invocation, setting, isClusterOnly }) };
  }

  async certificates({ token }: Visitor): Promise<ConsoleCertificates> {
    const [endpoints, withIssued] = await Promise.all([this.#endpoints(token), this.#maySeeMachine(token)]);
    return findCertificates({ ...this.#deps, endpoints, withIssued });
  }

  async backups({ token }: Visitor): Promise<ConsoleBackups> {
    await this.#admitToMachine(token);
    return backupsIn(this.#deps.invocation.flags.text("backup") || backupDirectoryDefault);
  }

  async writers({ token }: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters> {
    const files = this.#deps.invocation.flags.list("audit-log");
    if (files.length === 0) throw new StatusError(StatusCode.unimplemented, withoutLog);
    await this.#admitToMachine(token);
    return findWriters(files, request);
  }

  async member(id: bigint, { token }: Visitor): ReturnType<ConsoleAnswers["member"]> {
    const endpoints = await this.#members.endpointsOf(id, token);
    if (endpoints !== undefined) return this.#deps.gateway.answer(endpoints);
    const text = `there is no started member ${id.toString(16)}`;
    throw new StatusError(StatusCode.notFound, text);
  }

  /**
   * The files of this machine are read with the permissions of etcdctl's user. They are shown to visitors who gave the
   * console's password, and otherwise to those whom the cluster accepts as administrators: only they may list its
   * users.
   * @throws {StatusError} the cluster's error, also if it cannot be reached
   */
  async #admitToMachine(token: string | undefined): Promise<void> {
    const { gateway, hasPassword } = this.#deps;
    if (hasPassword) return;
    const request = etcdserverpb.AuthUserListRequest.create();
    await gateway.ask(UserList, request, { token, timeoutMs: userLookMs });
  }

  #maySeeMachine(token: string | undefined): Promise<boolean> {
    return this.#admitToMachine(token).then(
      () => true,
      () => false,
    );
  }

  /** One endpoint per member. Falls back to the command line's endpoints while the cluster does not respond. */
  async #endpoints(token: string | undefined): Promise<readonly string[]> {
    const { endpoints } = this.#deps.setting.clientOptions;
    return this.#members.endpoints(token).catch(() => endpoints);
  }

  /** The connection settings for a logged-in user. */
  #settingFor(token: string | undefined): Setting {
    const { setting } = this.#deps;
    if (token === undefined) return setting;
    const { credentials: _, ...clientOptions } = setting.clientOptions;
    const options = { ...setting.options, metadata: [["token", token] as const] };
    return { ...setting, clientOptions, options };
  }

  /** Whether authentication is enabled and this client is not identified as a user. */
  async #isUserWanted(): Promise<boolean> {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    const asking = { token: undefined, timeoutMs: userLookMs };
    try {
      await this.#deps.gateway.ask(Range, request, asking);
      return false;
    } catch (error) {
      return (error as Error).message === etcdErrors.UserEmpty.message;
    }
  }
}

/** Flags that decide which cluster is reached, and as whom. */
const connecting = [
  "endpoints",
  "discovery-srv",
  "discovery-srv-name",
  "insecure-discovery",
  "cacert",
  "cert",
  "key",
  "insecure-transport",
  "insecure-skip-tls-verify",
];

/** The beginning of a command for the same cluster, without the password. */
function commandOf(flags: FlagValues): string {
  const given = connecting.flatMap((name) =>
    flags.isGiven(name) ? [`--${name}=${quoted(String(flags.shown(name)))}`] : [],
  );
  const [user = ""] = flags.text("user").split(":");
  return ["etcdctl", ...given, ...(user === "" ? [] : [`--user=${quoted(user)}`])].join(" ");
}

/** Quotes text for a shell. */
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

// The state of every member, asked at the endpoints of the command line where possible: those may lead through a tunnel
// or another network than the advertised ones.

const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];

/** Status timeout. A member that exceeds it is shown without its state. */
const statusMs = 3_000;

interface MembersDeps {
  readonly setting: Setting;
  readonly gateway: ClusterGateway;
}

interface Asked extends Omit<AskedMember, "member"> {
  readonly endpoints: readonly string[];
}

class Members {
  readonly #deps: MembersDeps;

  constructor(deps: MembersDeps) {
    this.#deps = deps;
  }

  /** @throws {StatusError} if the member list cannot be fetched */
  async list(token: string | undefined): Promise<ConsoleMembers> {
    return shownMembers(await this.#ask(token));
  }

  /** The endpoints of a member; undefined if it is unknown or has not started. @throws {StatusError} */
  async endpointsOf(id: bigint, token: string | undefined): Promise<readonly string[] | undefined> {
    const endpoints = (await this.#ask(token)).find(({ member }) => member.id === id)?.endpoints;
    return endpoints?.length === 0 ? undefined : endpoints;
  }

  /** One endpoint for each member that has any. @throws {StatusError} */
  async endpoints(token: string | undefined): Promise<readonly string[]> {
    return (await this.#ask(token)).flatMap(({ endpoints }) => endpoints.slice(0, 1));
  }

  async #ask(token: string | undefined): Promise<(Asked & AskedMember)[]> {
    const { gateway, setting } = this.#deps;
    const { endpoints } = setting.clientOptions;
    const request = etcdserverpb.MemberListRequest.create();
    const [{ members }, asked] = await Promise.all([
      gateway.ask(MemberList, request, { token, timeoutMs: statusMs }),
      Promise.all(endpoints.map((endpoint) => this.#status([endpoint], token))),
    ]);
    return Promise.all(
      members.map(async (member) => {
        const known = asked.find(({ status }) => status?.header?.memberId === member.id);
        if (known !== undefined) return { ...known, member };
        if (member.clientUrls.length > 0) {
          return { ...(await this.#status(member.clientUrls, token)), member };
        }
        return { member, endpoints: [], failure: "it has not started yet" };
      }),
    );
  }

  async #status(endpoints: readonly string[], token: string | undefined): Promise<Asked> {
    const request = etcdserverpb.StatusRequest.create();
    const asking = { token, endpoints, timeoutMs: statusMs };
    try {
      const status = await this.#deps.gateway.ask(Status, request, asking);
      return { endpoints, status };
    } catch (error) {
      return { endpoints, failure: (error as Error).message };
    }
  }
}

// The certificates that members present, and those that this machine's authority has issued.

const responseMs = 3_000;

interface Looking {
  readonly invocation: CliInvocation;
  readonly setting: Setting;
  readonly endpoints: readonly string[];
  /** Includes the certificates that this machine's CA has issued. */
  readonly withIssued: boolean;
}

async function findCertificates(looking: Looking): Promise<ConsoleCertificates> {
  const failures: string[] = [];
  const noting = (about: string) => (error: Error) => {
    failures.push(`${about}: ${error.message}`);
    return [];
  };
  const { invocation, endpoints, withIssued } = looking;
  const { io } = invocation;
  const found = await Promise.all([
    ...endpoints.map((endpoint) => shownBy(endpoint, looking).catch(noting(endpoint))),
    (withIssued ? certificatesHere(invocation) : Promise.resolve([])).then(
      (issued) => issued.map(({ name, ...one }) => shownCertificate({ ...one, holder: name }, io.date().getTime())),
      noting("this machine"),
    ),
  ]);
  return { certificates: found.flat(), failures };
}

/** The certificate that a member presents; none without TLS. */
async function shownBy(endpoint: string, { setting, invocation }: Looking): Promise<ConsoleCertificate[]> {
  const options = { ...setting.clientOptions, endpoints: [endpoint] };
  const { certificate } = await fetchPage(options, { path: "/version", timeoutMs: responseMs });
  if (certificate === undefined) return [];
  const { end, hosts } = certificate;
  const facts = { holder: endpoint, kind: "server", hosts, end } as const;
  return [shownCertificate(facts, invocation.io.date().getTime())];
}
