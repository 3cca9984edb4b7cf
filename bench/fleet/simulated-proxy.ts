// The parts of a reverse proxy that talk to members: connections, probes and certificate renewal. Thousands fit in one
// process and start at the same moment, which separate processes on one machine cannot.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type Duplex, duplexPair } from "node:stream";
import { readJoinFile } from "../../src/admin/cluster/join-file.ts";
import { installCertificates } from "../../src/admin/cluster/machine-certificates.ts";
import { toProxyPlan } from "../../src/admin/cluster/proxy-from-file.ts";
import { proxySettings } from "../../src/admin/init/plan.ts";
import { describeProxy } from "../../src/bin/etcd/describe-proxy.ts";
import { memberConnections } from "../../src/bin/etcd/member-connections.ts";
import { openProxyTls } from "../../src/bin/etcd/proxy-tls.ts";
import { assert, type Clock, type Logger } from "../../src/platform/base/index.ts";
import { testBudget } from "../../src/platform/base/testing/test-budget.ts";
import { checkSettings } from "../../src/platform/config/index.ts";
import { Metrics } from "../../src/platform/host/index.ts";
import { ClusterProxy, type ProxyDeps, type ProxyOptions } from "../../src/proxy/reverse/index.ts";
import { ProxyRenewer } from "../../src/server/certs/index.ts";

const logger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

export interface SimulatedProxy {
  /** How many members it can use. */
  countMembers(): number;
  /** Starts it, after closing all its connections if it runs. */
  restart(): Promise<void>;
  /** Opens a client connection, which needs no file descriptor. */
  connect(): Duplex;
  close(): Promise<void>;
}

/** Has the default settings, and keeps its files in `<join file>.d`. */
export async function simulateProxy(joinFile: string, clock: Clock): Promise<SimulatedProxy> {
  const file = await readJoinFile(joinFile);
  assert(file.format === 2, "the join file is that of a proxy");
  const plan = toProxyPlan(file, join(`${joinFile}.d`, "etcd.conf"));
  await installCertificates(plan.certificates!, file.certificates);
  const resolution = (await checkSettings({ argv: [], env: Object.fromEntries(proxySettings(plan)), readFile }))
    .resolution!;
  const { settings } = resolution;
  const metrics = new Metrics({ extensive: false });
  const tls = await openProxyTls(resolution, { clock, logger, metrics: metrics.etcd });
  let known: ProxyOptions["known"];
  const deps: ProxyDeps = {
    endpoints: [],
    ...memberConnections(tls, {}),
    budget: testBudget(2 ** 26).budget,
    describe: () => describeProxy(settings, metrics),
    borrowDescriptor: () => undefined,
    findSeeds: async () => ({ peerUrls: [], clientUrls: file.endpoints }),
    queryPeer: () => Promise.reject(new Error("the peer ports accept only members")),
    async save(cluster) {
      known = cluster;
    },
    metrics: async () => "",
    onResponse() {},
    onInternalError(error) {
      throw error;
    },
  };
  const options = {
    clock,
    logger,
    id: file.name,
    isReadonly: false,
    access: { hosts: [], hostNames: [], corsOrigins: [] },
    failureWaitMs: settings.proxyFailureWaitMs,
    refreshIntervalMs: settings.proxyRefreshIntervalMs,
    dialTimeoutMs: settings.proxyDialTimeoutMs,
    readTimeoutMs: settings.proxyReadTimeoutMs,
    writeTimeoutMs: settings.proxyWriteTimeoutMs,
    concurrentStreamsMax: settings.maxConcurrentStreams,
    keepalive: {},
  };
  let proxy: ClusterProxy | undefined;
  let renewer: ProxyRenewer | undefined;
  const stop = async (): Promise<void> => {
    renewer?.stop();
    await proxy?.stop(0);
  };
  return {
    countMembers: () => proxy?.members.length ?? 0,
    async restart() {
      await stop();
      proxy = new ClusterProxy({ ...options, known }, deps);
      proxy.start();
      renewer = ProxyRenewer.start(settings, { clock, logger, proxy, tls, env: {} });
    },
    connect() {
      const [client, server] = duplexPair();
      proxy!.accept(server);
      return client;
    },
    close: () => stop().then(() => tls.stop()),
  };
}
