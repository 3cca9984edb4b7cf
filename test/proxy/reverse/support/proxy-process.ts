// `etcd --proxy=on` as a process, with an address and a data directory that outlive it.
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { freeAddress } from "../../../support/addresses.ts";
import { eventually } from "../../../support/cluster/eventually.ts";
import { type ClientTls, EtcdClient } from "../../../support/etcd-client.ts";
import { EtcdProcess, fastDataParent } from "../../../support/etcd-process.ts";
import { getText } from "../../../support/get-text.ts";
import { ownCommand } from "../../../support/own-command.ts";
import { ServerLog } from "../../../support/server-log.ts";

interface ProxyOptions {
  readonly args: readonly string[];
  /** Where it listens: `host:port`. @default a loopback address */
  readonly endpoint?: string;
  /** Command that starts the program, such as `ip netns exec proxy`. */
  readonly launcher?: readonly string[];
  /** Its listener uses TLS, and requires certificates. */
  readonly tls?: ClientTls;
}

export class ProxyProcess {
  readonly endpoint: string;
  readonly dataDir: string;
  readonly client: EtcdClient;
  /** For tests that treat it like a member. */
  readonly isUpstream = false;
  readonly #options: ProxyOptions;
  readonly #log = new ServerLog();
  #process: EtcdProcess | undefined;

  private constructor(options: ProxyOptions, place: { endpoint: string; dataDir: string }) {
    this.#options = options;
    this.endpoint = place.endpoint;
    this.dataDir = place.dataDir;
    this.client = new EtcdClient(place.endpoint, options.tls);
  }

  static async create(options: ProxyOptions): Promise<ProxyProcess> {
    const endpoint = options.endpoint ?? (await freeAddress());
    const dataDir = await mkdtemp(join(fastDataParent, "etcd-proxy-"));
    return new ProxyProcess(options, { endpoint, dataDir });
  }

  /** Resolves when it can forward. */
  static async start(options: ProxyOptions): Promise<ProxyProcess> {
    const proxy = await ProxyProcess.create(options);
    proxy.run();
    try {
      await proxy.ready();
    } catch (error) {
      await proxy.dispose();
      throw error;
    }
    return proxy;
  }

  get url(): string {
    return `${this.#options.tls === undefined ? "http" : "https"}://${this.endpoint}`;
  }

  get log(): string {
    return this.#log.text;
  }

  get pid(): number {
    return this.#process!.child.pid!;
  }

  /** Starts the program. `args` are for this run only. */
  run(args: readonly string[] = []): void {
    const { launcher = [], tls } = this.#options;
    const files =
      tls === undefined
        ? []
        : ["--cert-file", tls.cert, "--key-file", tls.key, "--trusted-ca-file", tls.caFile, "--client-cert-auth"];
    const command = [
      ...launcher,
      ...ownCommand("etcd"),
      "--proxy=on",
      "--data-dir",
      this.dataDir,
      "--listen-client-urls",
      this.url,
      ...files,
      ...this.#options.args,
      ...args,
    ];
    this.#process = new EtcdProcess(command, { log: this.#log });
  }

  async ready(): Promise<void> {
    await eventually("the proxy can forward", async () => {
      if (this.#process?.isRunning !== true) return true;
      return (await this.get("/health"))?.status === 200;
    });
    if (this.#process?.isRunning === true) return;
    throw new Error(`the proxy ended:\n${this.#log.tail}`);
  }

  get(path: string): ReturnType<typeof getText> {
    return getText(`${this.url}${path}`, { tls: this.#options.tls });
  }

  /** Stops it as systemd does. @returns undefined if it had to be killed */
  stop(): ReturnType<EtcdProcess["stop"]> {
    return this.#process!.stop(10_000);
  }

  async dispose(): Promise<void> {
    await this.#process?.kill();
    this.client.close();
    await rm(this.dataDir, { recursive: true, force: true });
  }
}
