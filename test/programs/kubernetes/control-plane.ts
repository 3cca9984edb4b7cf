// Starts kube-apiserver on etcd, as kubeadm sets up both.
import { join } from "node:path";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { ServerLog } from "../../support/server-log.ts";
import { EtcdSetup, type Topology, withLogs } from "../support/etcd-setup.ts";
import type { Packages } from "../support/install.ts";
import { slowPolls } from "../support/run-to-success.ts";
import { ApiClient } from "./api-client.ts";
import { advertisedAddress, createPki, kubernetesVersion, memberFlags, type Pki } from "./kubeadm.ts";

export const kubernetesPackages: Packages = { name: "kubernetes", conda: [`kubernetes-server=${kubernetesVersion}`] };

/**
 * Instead of five minutes. Each compaction removes what is older than one interval, and watches of quiet resources
 * report their progress only every 5 to 10 s: with a shorter interval they could not resume.
 */
const compactionInterval = "20s";

interface ControlPlaneOptions extends Topology {
  /** Where `kubernetesPackages` are installed. */
  readonly bin: string;
  /** An empty directory. */
  readonly directory: string;
}

export class ControlPlane {
  readonly etcd: EtcdSetup;
  readonly api: ApiClient;
  /** Of the API server. */
  readonly log = new ServerLog();
  readonly #command: readonly string[];
  #process: EtcdProcess | undefined;

  private constructor(etcd: EtcdSetup, { bin, pki, address }: { bin: string; pki: Pki; address: string }) {
    const [host, port] = address.split(":");
    const files = {
      "etcd-cafile": "etcd/ca.crt",
      "etcd-certfile": "apiserver-etcd-client.crt",
      "etcd-keyfile": "apiserver-etcd-client.key",
      "client-ca-file": "ca.crt",
      "tls-cert-file": "apiserver.crt",
      "tls-private-key-file": "apiserver.key",
      "service-account-key-file": "sa.pub",
      "service-account-signing-key-file": "sa.key",
    };
    this.etcd = etcd;
    this.api = new ApiClient(`https://${address}`, pki.admin);
    this.#command = [
      join(bin, "kube-apiserver"),
      ...Object.entries(files).map(([flag, file]) => `--${flag}=${join(pki.directory, file)}`),
      `--bind-address=${host}`,
      `--secure-port=${port}`,
      `--advertise-address=${advertisedAddress}`,
      `--etcd-servers=${etcd.urls.join(",")}`,
      `--etcd-compaction-interval=${compactionInterval}`,
      "--authorization-mode=Node,RBAC",
      "--service-cluster-ip-range=10.96.0.0/12",
      "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
    ];
  }

  /** Stops everything after `work`. @throws {Error} What `work` throws, with the logs. */
  static async with<T>(options: ControlPlaneOptions, work: (plane: ControlPlane) => Promise<T>): Promise<T> {
    const { bin, directory, kind } = options;
    const pki = await createPki(bin, directory);
    const etcdPki = join(pki.directory, "etcd");
    const tls = { caFile: `${etcdPki}/ca.crt`, cert: `${etcdPki}/server.crt`, key: `${etcdPki}/server.key` };
    return EtcdSetup.with({ ...options, tls, proxyTls: tls, args: memberFlags(pki, kind) }, async (etcd) => {
      const plane = new ControlPlane(etcd, { bin, pki, address: await freeAddress() });
      try {
        await plane.startApiServer();
        return await work(plane);
      } catch (error) {
        throw withLogs(error, { "kube-apiserver": plane.log.text });
      } finally {
        await plane.killApiServer();
      }
    });
  }

  /** Resolves when it is ready. */
  async startApiServer(): Promise<void> {
    // No variable may send it to an HTTP proxy.
    const server = new EtcdProcess(this.#command, { env: {}, log: this.log });
    this.#process = server;
    await eventually("the API server is ready", async () => !server.isRunning || this.api.get("/readyz"), slowPolls);
    if (!server.isRunning) throw new Error("the API server exited before it was ready");
  }

  async killApiServer(): Promise<void> {
    this.api.close();
    await this.#process?.kill();
  }

  /** How often the API server has filled a watch cache by reading a whole resource from etcd, by resource. */
  async cacheFills(): Promise<string[]> {
    return (await this.api.get("/metrics")).match(/^apiserver_watch_cache_initializations_total.*$/gm) ?? [];
  }
}
