// Three members, a reverse proxy and a gRPC proxy, each in a memory cgroup of its own.
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { TestCa } from "../../src/platform/tls/testing/test-ca.ts";
import { freeAddress, loopbackHost } from "../support/addresses.ts";
import { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { MemberSpec } from "../support/cluster/member.ts";
import { EtcdProcess, type ProcessExit } from "../support/etcd-process.ts";
import { getText } from "../support/get-text.ts";
import { MemoryCgroup } from "../support/memory-cgroup.ts";
import { ownCommand } from "../support/own-command.ts";
import { upstreamEtcd, upstreamMinor } from "../support/upstream.ts";
import type { Target } from "./heavy/plan.ts";

/** The files of a tmpfs would count as memory of the process that writes them, and /tmp may be one. */
const diskDirectory = "/var/tmp";

export interface SiteOptions {
  readonly limitMib: number;
  /** The members and the gRPC proxy are upstream's. The reverse proxy is not, as upstream's serves only v2. */
  readonly isUpstream: boolean;
  readonly electionTimeoutMs: number;
}

interface Server {
  readonly name: string;
  /** `host:port`, without TLS. */
  readonly endpoint: string;
  readonly isRunning: boolean;
  readonly exited: Promise<ProcessExit>;
  readonly logTail: string;
  start(): void;
  kill(): Promise<unknown>;
}

export class Site {
  readonly servers: Server[] = [];
  readonly targets: Target[] = [];
  readonly cgroups = new Map<string, MemoryCgroup>();
  readonly #options: SiteOptions;
  #directory: string | undefined;
  #cluster: Cluster | undefined;

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  get cluster(): Cluster {
    return this.#cluster!;
  }

  get caFile(): string {
    return join(this.#directory!, "ca.pem");
  }

  /** The caller disposes of it, also if this fails. */
  async start(): Promise<void> {
    const { isUpstream, electionTimeoutMs } = this.#options;
    const directory = await mkdtemp(join(diskDirectory, "etcd-overload-"));
    this.#directory = directory;
    const { cert, key } = await (await TestCa.createIn(directory, "ca")).issue("member", { hosts: [loopbackHost] });
    const members: MemberSpec[] = [];
    for (const name of ["m1", "m2", "m3"]) {
      const [client, secure, peer] = [await freeAddress(), await freeAddress(), await freeAddress()];
      members.push({
        name,
        kind: isUpstream ? "upstream" : "appliance",
        place: { client, peer, launcher: this.#limit(name) },
        dataParent: directory,
        args: [`--listen-client-urls=http://${client},https://${secure}`, `--cert-file=${cert}`, `--key-file=${key}`],
      });
      this.targets.push({ kind: "member", name, url: `http://${client}` });
      this.targets.push({ kind: "tls", name: `${name}-tls`, url: `https://${secure}` });
    }
    const args = [`--election-timeout=${electionTimeoutMs}`, "--bcrypt-cost=10", `--quota-backend-bytes=${2 ** 33}`];
    // Later versions of upstream do not know the flag.
    if (!isUpstream || upstreamMinor() < 6) args.push("--enable-v2");
    this.#cluster = await Cluster.start({ members, args });
    this.servers.push(...this.cluster.members);
    await this.#addProxy("proxy", (address) => [
      ...ownCommand("etcd"),
      "--proxy=on",
      `--proxy-endpoints=${this.cluster.members.map(({ clientUrl }) => clientUrl)}`,
      `--listen-client-urls=http://${address}`,
      `--data-dir=${join(directory, "proxy")}`,
    ]);
    await this.#addProxy("grpc-proxy", (address) => [
      ...(isUpstream ? [upstreamEtcd] : ownCommand("etcd")),
      ...["grpc-proxy", "start", `--endpoints=${this.cluster.endpoints}`, `--listen-addr=${address}`],
    ]);
    await this.recover();
  }

  /** Starts the processes that have exited, and waits until all are healthy. */
  async recover(): Promise<void> {
    const isHealthy = async (server: Server): Promise<boolean> => {
      if (!server.isRunning) server.start();
      return (await getText(`http://${server.endpoint}/health`))?.status === 200;
    };
    const options = { withinMs: 120_000, everyMs: 250 };
    const results = await Promise.allSettled(
      this.servers.map((server) => eventually(`${server.name} is healthy`, () => isHealthy(server), options)),
    );
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  async dispose(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.kill()));
    await this.#cluster?.dispose();
    if (this.#directory !== undefined) await rm(this.#directory, { recursive: true, force: true });
    for (const cgroup of this.cgroups.values()) cgroup.remove();
    this.cgroups.clear();
  }

  #limit(name: string): readonly string[] {
    const cgroup = new MemoryCgroup(this.#options.limitMib * 2 ** 20);
    this.cgroups.set(name, cgroup);
    return cgroup.launcher;
  }

  async #addProxy(name: "proxy" | "grpc-proxy", commandFor: (address: string) => readonly string[]): Promise<void> {
    const endpoint = await freeAddress();
    const command = [...this.#limit(name), ...commandFor(endpoint)];
    let current = new EtcdProcess(command);
    this.targets.push({ kind: name, name, url: `http://${endpoint}` });
    this.servers.push({
      name,
      endpoint,
      get isRunning() {
        return current.isRunning;
      },
      get exited() {
        return current.exited;
      },
      get logTail() {
        return current.log.tail;
      },
      start() {
        current = new EtcdProcess(command);
      },
      kill: () => current.kill(),
    });
  }
}
