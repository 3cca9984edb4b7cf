// The etcd that a program uses: three members with TLS, reached directly or through `etcd --proxy=on`.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { MemberKind, MemberSpec } from "../../support/cluster/member.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { ownCommand } from "../../support/own-command.ts";
import { upstreamSnapshotTool } from "../../support/upstream.ts";
import { hangMs, runToSuccess } from "./run-to-success.ts";

export const routes = ["directly", "through the proxy"] as const;

/** The proxy and etcdctl are the appliance's with both kinds of members. */
export interface Topology {
  readonly kind: MemberKind;
  readonly route: (typeof routes)[number];
  /** How all members differ from those of tests. */
  readonly member?: Pick<MemberSpec, "args" | "dataParent" | "peerScheme">;
  /** Called when the members are healthy, before the program starts. */
  readonly onCluster?: (cluster: Cluster) => void;
}

export interface SetupOptions extends Topology {
  /** Of members, and of the tools and clients of the test. */
  readonly tls: ClientTls;
  readonly proxyTls: ClientTls;
  /** Flags of all members. */
  readonly args: readonly string[];
}

export class EtcdSetup {
  readonly cluster: Cluster;
  readonly proxy: ProxyProcess | undefined;
  readonly #tls: ClientTls;

  private constructor(cluster: Cluster, { proxy, tls }: { proxy: ProxyProcess | undefined; tls: ClientTls }) {
    this.cluster = cluster;
    this.proxy = proxy;
    this.#tls = tls;
  }

  /** Stops everything after `work`. @throws {Error} What `work` throws, with the logs. */
  static with<T>(options: SetupOptions, work: (etcd: EtcdSetup) => Promise<T>): Promise<T> {
    const { kind, route, tls, proxyTls, args } = options;
    const member = { ...options.member, kind, tls, args: [...args, ...(options.member?.args ?? [])] };
    return Cluster.with({ members: [member, member, member] }, async (cluster) => {
      options.onCluster?.(cluster);
      if (route === "directly") return work(new EtcdSetup(cluster, { proxy: undefined, tls }));
      // Upstream members do not show the others to a proxy without a user.
      const seeds = cluster.members.filter(({ isUpstream }, n) => isUpstream || n === 0);
      const endpoints = seeds.map(({ clientUrl }) => clientUrl).join(",");
      const proxy = await ProxyProcess.start({ tls: proxyTls, args: ["--proxy-endpoints", endpoints] });
      try {
        return await work(new EtcdSetup(cluster, { proxy, tls }));
      } catch (error) {
        throw withLogs(error, { proxy: proxy.log });
      } finally {
        await proxy.dispose();
      }
    });
  }

  /** What the program is configured with. */
  get urls(): readonly string[] {
    return this.proxy === undefined ? this.memberUrls : [this.proxy.url];
  }

  get memberUrls(): readonly string[] {
    return this.cluster.members.map(({ clientUrl }) => clientUrl);
  }

  etcdctl(args: readonly string[], urls: readonly string[] = this.memberUrls): Promise<string> {
    const { caFile, cert, key } = this.#tls;
    const connection = [`--endpoints=${urls.join(",")}`, `--cacert=${caFile}`, `--cert=${cert}`, `--key=${key}`];
    const timeouts = [`--dial-timeout=${hangMs}ms`, `--command-timeout=${hangMs}ms`];
    return runToSuccess([...ownCommand("etcdctl"), ...connection, ...timeouts, ...args]);
  }

  /** Kills the leader, and starts it again after `meanwhile`. */
  async withoutLeader(meanwhile: () => Promise<void>): Promise<void> {
    const leader = await this.cluster.leader();
    await leader.kill();
    await meanwhile();
    leader.start();
    await this.cluster.ready();
  }

  /** Restarts one member after another, and calls `afterEach` when it is back. */
  async restartEach(afterEach: () => Promise<void>): Promise<void> {
    for (const member of this.cluster.members) {
      await member.stop();
      member.start();
      await this.cluster.ready();
      await afterEach();
    }
  }

  /** Replaces the cluster by a new one with the snapshot's data, whose revisions continue `bump` later. */
  async restore(snapshot: string, bump: number): Promise<void> {
    const { cluster, proxy } = this;
    for (const member of cluster.members) await member.stop();
    for (const { name, dataDir, peerUrl, isUpstream } of cluster.members) {
      await rm(dataDir, { recursive: true });
      await runToSuccess([
        ...(isUpstream ? [upstreamSnapshotTool] : ownCommand("etcdutl")),
        ...["snapshot", "restore", snapshot, `--bump-revision=${bump}`, "--mark-compacted"],
        ...[`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peerUrl}`],
        `--initial-cluster=${cluster.members.map(({ initialEntry }) => initialEntry).join(",")}`,
      ]);
    }
    for (const member of cluster.members) member.start();
    await cluster.ready();
    if (proxy === undefined) return;
    if (cluster.members.every(({ isUpstream }) => isUpstream)) {
      // Upstream's restore does not record where the cluster comes from.
      await proxy.stop();
      await rm(join(proxy.dataDir, "proxy", "cluster"));
      proxy.run();
    }
    await proxy.ready();
  }
}

const logTailCharactersMax = 4_000;

/** The error with the ends of these logs, by the name of their program. */
export function withLogs(error: unknown, logs: Readonly<Record<string, string>>): Error {
  const tails = Object.entries(logs).map(([name, log]) => `== ${name}\n${log.slice(-logTailCharactersMax)}`);
  return new Error([error instanceof Error ? error.message : String(error), ...tails].join("\n"), { cause: error });
}
