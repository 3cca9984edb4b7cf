// What `etcdctl console` knows of the cluster and of this machine.
import { applianceVersion, etcdErrors } from "../../base/index.ts";
import type { CliInvocation, FlagValues } from "../../cli/index.ts";
import type { ClusterGateway } from "../../console/cluster/index.ts";
import type {
  ConsoleAnswers,
  ConsoleBackups,
  ConsoleCertificates,
  ConsoleFindings,
  ConsoleHost,
  ConsoleMembers,
  ConsoleWriters,
  ConsoleWritersRequest,
  Visitor,
} from "../../console/index.ts";
import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { backupDirectoryDefault } from "../backup/settings.ts";
import type { Setting } from "../connection.ts";
import { findingsAt } from "../doctor/doctor.ts";
import { backupsIn } from "./backups.ts";
import { findCertificates } from "./certificates.ts";
import { Members } from "./members.ts";
import { findWriters } from "./writers.ts";

const { Range } = services["etcdserverpb.KV"];

interface AnswersModules {
  readonly invocation: CliInvocation;
  readonly setting: Setting;
  readonly gateway: ClusterGateway;
}

const withoutLog = "etcdctl console --audit-log FILE";

/** The page cannot ask for anything before it knows whether a login is needed. */
const userLookMs = 3_000;

export class ClusterAnswers implements ConsoleAnswers {
  readonly #modules: AnswersModules;
  readonly #members: Members;

  constructor(modules: AnswersModules) {
    this.#modules = modules;
    this.#members = new Members(modules);
  }

  async host(): Promise<ConsoleHost> {
    const { invocation, setting } = this.#modules;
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
    const { invocation } = this.#modules;
    const endpoints = await this.#endpoints(token);
    const setting = this.#settingFor(token);
    return { findings: await findingsAt(endpoints, { ...invocation, setting }) };
  }

  async certificates({ token }: Visitor): Promise<ConsoleCertificates> {
    return findCertificates({ ...this.#modules, endpoints: await this.#endpoints(token) });
  }

  backups(): Promise<ConsoleBackups> {
    return backupsIn(this.#modules.invocation.flags.text("backup") || backupDirectoryDefault);
  }

  writers(_: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters> {
    const files = this.#modules.invocation.flags.list("audit-log");
    if (files.length > 0) return findWriters(files, request);
    throw new StatusError(StatusCode.unimplemented, withoutLog);
  }

  async member(id: bigint, { token }: Visitor): ReturnType<ConsoleAnswers["member"]> {
    const endpoints = await this.#members.endpointsOf(id, token);
    if (endpoints !== undefined) return this.#modules.gateway.answer(endpoints);
    const text = `there is no started member ${id.toString(16)}`;
    throw new StatusError(StatusCode.notFound, text);
  }

  /** One for each member; those of the command line while the cluster does not answer. */
  async #endpoints(token: string | undefined): Promise<readonly string[]> {
    const { endpoints } = this.#modules.setting.clientOptions;
    return this.#members.endpoints(token).catch(() => endpoints);
  }

  /** With the rights of a user who has logged in. */
  #settingFor(token: string | undefined): Setting {
    const { setting } = this.#modules;
    if (token === undefined) return setting;
    const { credentials: _, ...clientOptions } = setting.clientOptions;
    const options = { ...setting.options, metadata: [["token", token] as const] };
    return { ...setting, clientOptions, options };
  }

  /** Whether the cluster has users, and takes this client for none of them. */
  async #isUserWanted(): Promise<boolean> {
    const request = etcdserverpb.RangeRequest.create({ key: Buffer.from([0]), countOnly: true });
    const asking = { token: undefined, timeoutMs: userLookMs };
    try {
      await this.#modules.gateway.ask(Range, request, asking);
      return false;
    } catch (error) {
      return (error as Error).message === etcdErrors.UserEmpty.message;
    }
  }
}

/** Flags that decide which cluster is reached, and as whom. */
const connecting = [
  ...["endpoints", "discovery-srv", "discovery-srv-name", "insecure-discovery"],
  ...["cacert", "cert", "key", "insecure-transport", "insecure-skip-tls-verify"],
];

/** The beginning of a command for the same cluster, without the password. */
function commandOf(flags: FlagValues): string {
  const given = connecting.flatMap((name) =>
    flags.isGiven(name) ? [`--${name}=${quoted(String(flags.shown(name)))}`] : [],
  );
  const [user = ""] = flags.text("user").split(":");
  return ["etcdctl", ...given, ...(user === "" ? [] : [`--user=${quoted(user)}`])].join(" ");
}

/** For a shell. */
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
