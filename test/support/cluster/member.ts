// One member of a cluster of processes: upstream etcd or the appliance, with a name, URLs and a data directory that
// outlive its process.
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { freeAddress } from "../addresses.ts";
import { type ClientTls, EtcdClient } from "../etcd-client.ts";
import { EtcdProcess, fastDataParent, type ProcessExit, withQuickPasswords } from "../etcd-process.ts";
import { getText } from "../get-text.ts";
import { ownCommand } from "../own-command.ts";
import { ServerLog } from "../server-log.ts";
import { upstreamEtcd } from "../upstream.ts";
import { eventually, type PollOptions } from "./eventually.ts";

export type MemberKind = "upstream" | "appliance";

const stopWithinMs = 30_000;

const upstreamProgram: readonly string[] = [upstreamEtcd, "--logger=zap"];

/** ETCD_TEST_SUBJECT=upstream tests the tests, which must pass with upstream members only. */
export function runsUpstream(kind: MemberKind): boolean {
  return kind === "upstream" || process.env.ETCD_TEST_SUBJECT === "upstream";
}

export interface MemberSpec {
  readonly kind: MemberKind;
  /** @default m1, m2, ... */
  readonly name?: string;
  /** Another build of the appliance. @default the one under test */
  readonly program?: string;
  /** Options of Node for the build under test. A module loaded with them can be sent messages: see `request`. */
  readonly nodeArgs?: readonly string[];
  /** Flags of this member only, after those of the cluster. */
  readonly args?: readonly string[];
  /** @default a loopback address */
  readonly place?: MemberPlace;
  /** Where its data directory is created. @default in memory, if possible */
  readonly dataParent?: string;
  /** It starts with this file alone, which has the same addresses and name. */
  readonly settingsFile?: string;
  /** Both listeners use TLS, and require certificates. @default plain text */
  readonly tls?: ClientTls;
  /** @default https with `tls`, otherwise http */
  readonly peerScheme?: "http" | "https";
}

export interface MemberPlace {
  /** `host:port` */
  readonly client: string;
  readonly peer: string;
  /** Command that starts the program, such as `ip netns exec member1`. */
  readonly launcher: readonly string[];
}

export async function loopbackPlace(): Promise<MemberPlace> {
  return { client: await freeAddress(), peer: await freeAddress(), launcher: [] };
}

export class ClusterMember {
  readonly kind: MemberKind;
  readonly name: string;
  /** `host:port` of the client listener. */
  readonly endpoint: string;
  readonly dataDir: string;
  /** 0 until it is a member. */
  id = 0n;
  readonly #launcher: readonly string[];
  #program: readonly string[];
  readonly #hasChannel: boolean;
  readonly #args: readonly string[];
  readonly #settingsFile: string | undefined;
  readonly #peerAddress: string;
  readonly #peerScheme: MemberSpec["peerScheme"];
  readonly #log = new ServerLog();
  /** The last process; undefined before the first start. */
  #process: EtcdProcess | undefined;
  #clusterArgs: readonly string[] = [];
  #tls: ClientTls | undefined;
  #client: EtcdClient;

  private constructor(
    spec: MemberSpec & { readonly name: string },
    { place, dataDir }: { readonly place: MemberPlace; readonly dataDir: string },
  ) {
    this.kind = spec.kind;
    this.name = spec.name;
    this.endpoint = place.client;
    this.#peerAddress = place.peer;
    this.#peerScheme = spec.peerScheme;
    this.dataDir = dataDir;
    this.#tls = spec.tls;
    this.#client = new EtcdClient(place.client, spec.tls);
    this.#launcher = place.launcher;
    this.#program = spec.program === undefined ? ownCommand("etcd", spec.nodeArgs) : [spec.program];
    this.#hasChannel = spec.nodeArgs !== undefined;
    this.#args = spec.args ?? [];
    this.#settingsFile = spec.settingsFile;
  }

  /** Assigns addresses and an empty data directory, and does not start it. */
  static async create(spec: MemberSpec & { readonly name: string }): Promise<ClusterMember> {
    const dataDir = await mkdtemp(join(spec.dataParent ?? fastDataParent, `etcd-cluster-${spec.name}-`));
    return new ClusterMember(spec, { place: spec.place ?? (await loopbackPlace()), dataDir });
  }

  get tls(): ClientTls | undefined {
    return this.#tls;
  }

  get client(): EtcdClient {
    return this.#client;
  }

  get peerUrl(): string {
    return `${this.#peerScheme ?? this.#scheme}://${this.#peerAddress}`;
  }

  get clientUrl(): string {
    return `${this.#scheme}://${this.endpoint}`;
  }

  /** From the next start on, both listeners use TLS. */
  secure(tls: ClientTls): void {
    this.#tls = tls;
    this.#client.close();
    this.#client = new EtcdClient(this.endpoint, tls);
  }

  /** From the next start on, it runs another build of the appliance; undefined for the one under test. */
  install(program: string | undefined): void {
    this.#program = program === undefined ? ownCommand("etcd") : [program];
  }

  /** Its entry in `--initial-cluster`. */
  get initialEntry(): string {
    return `${this.name}=${this.peerUrl}`;
  }

  /** Whether it is upstream etcd. */
  get isUpstream(): boolean {
    return runsUpstream(this.kind);
  }

  get log(): string {
    return this.#log.text;
  }

  get logTail(): string {
    return this.#log.tail;
  }

  /** Current end of the log, from which `logShows` may start. */
  get logEnd(): number {
    return this.#log.end;
  }

  get isRunning(): boolean {
    return this.#process?.isRunning === true;
  }

  get exited(): Promise<ProcessExit> {
    return this.#process?.exited ?? Promise.resolve({ code: null, signal: null });
  }

  get pid(): number | undefined {
    return this.#process?.child.pid;
  }

  /** Starts the program and returns at once. `clusterArgs` describe its cluster, and are kept for later starts. */
  start(clusterArgs: readonly string[] = this.#clusterArgs): void {
    this.#clusterArgs = clusterArgs;
    const url = this.clientUrl;
    const program = [...this.#launcher, ...(this.isUpstream ? upstreamProgram : this.#program)];
    const flags = [
      "--name",
      this.name,
      "--data-dir",
      this.dataDir,
      "--listen-client-urls",
      url,
      "--advertise-client-urls",
      url,
      "--listen-peer-urls",
      this.peerUrl,
      "--initial-advertise-peer-urls",
      this.peerUrl,
      ...withQuickPasswords([...clusterArgs, ...tlsArgs(this.#tls), ...this.#args]),
    ];
    const file = this.#settingsFile;
    const command = [...program, ...(file === undefined ? flags : ["--config-file", file])];
    // Variables for tests are not settings of a member.
    const { ETCD_UPSTREAM: _, ...env } = process.env;
    this.#process = new EtcdProcess(command, { env, log: this.#log, hasChannel: this.#hasChannel });
  }

  /** Resolves when it reports to be healthy. @throws {Error} If it exits, or takes too long. */
  async ready(pollOptions: PollOptions = {}): Promise<void> {
    await eventually(
      `member ${this.name} is healthy`,
      async () => !this.isRunning || (await this.get("/health"))?.status === 200,
      pollOptions,
    );
    if (this.isRunning) return;
    await this.exited;
    throw new Error(`member ${this.name} exited before it was healthy:\n${this.logTail}`);
  }

  /** Sends an HTTP request to the client listener; undefined without a response. */
  get(path: string): ReturnType<typeof getText> {
    return getText(`${this.clientUrl}${path}`, { tls: this.#tls });
  }

  /** Resolves when the log, from `from` on, matches the pattern. @throws {Error} If it does not in time. */
  async logShows(pattern: RegExp, from: number): Promise<void> {
    if (await this.#log.shows(pattern, { from })) return;
    throw new Error(`member ${this.name} did not log ${pattern}`);
  }

  /** Sends a message to a module in `nodeArgs` and resolves with the next message from it. */
  request(message: string): Promise<unknown> {
    const { child } = this.#process!;
    return new Promise((resolve) => {
      child.once("message", resolve);
      child.send(message);
    });
  }

  /** Kills it, as in a crash. */
  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  /** Suspends it, like a machine that hangs, until `resume`. */
  suspend(): void {
    this.#process?.child.kill("SIGSTOP");
  }

  resume(): void {
    this.#process?.child.kill("SIGCONT");
  }

  /** Stops it as systemd does. @throws {Error} If it has to be killed. */
  async stop(): Promise<void> {
    if (!this.isRunning || (await this.#process!.stop(stopWithinMs)) !== undefined) return;
    throw new Error(`member ${this.name} did not stop within ${stopWithinMs} ms`);
  }

  /** Kills it and removes its data. */
  async dispose(): Promise<void> {
    this.resume();
    await this.kill();
    this.client.close();
    await rm(this.dataDir, { recursive: true, force: true });
    await rm(`${this.dataDir}.peers`, { force: true });
  }

  get #scheme(): string {
    return this.#tls === undefined ? "http" : "https";
  }
}

function tlsArgs(tls: ClientTls | undefined): readonly string[] {
  if (tls === undefined) return [];
  const { caFile, cert, key } = tls;
  return ["", "peer-"].flatMap((side) => [
    `--${side}cert-file`,
    cert,
    `--${side}key-file`,
    key,
    `--${side}trusted-ca-file`,
    caFile,
    `--${side}client-cert-auth`,
  ]);
}
