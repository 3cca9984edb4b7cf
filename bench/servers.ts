// Starts the servers to compare, each with a new data directory and fsync on, and reads their resource usage.

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { performance } from "node:perf_hooks";
import { fileURLToPath } from "node:url";
import { upstreamDirectory } from "../scripts/upstream/build-upstream.ts";
import { reservePort } from "../src/platform/base/testing/reserve-port.ts";
import { noUsage, processUsage, type Usage } from "./usage.ts";

export type ServerKind = "upstream" | "appliance";

/** ETCD_APPLIANCE selects another build to compare with. */
const applianceProgram = process.env.ETCD_APPLIANCE ?? fileURLToPath(new URL("../dist/bin/etcd", import.meta.url));
/** The program built by `npm run upstream`. */
const builtVersion = "3.7.5";
const upstreamProgram =
  process.env.ETCD_UPSTREAM ??
  [join(upstreamDirectory(builtVersion), "etcd")].find((path) => existsSync(path)) ??
  // Path in Debian's packages.
  "/usr/bin/etcd";
const startTimeoutMs = 600_000;

export interface ClusterOptions {
  readonly members: number;
  readonly flags: readonly string[];
  /** @default the program of their kind */
  readonly program?: string;
  /** They serve clients over TLS too, at `securePort`; `flags` name the files. @default false */
  readonly hasTls?: boolean;
  /** They use TLS between them; `flags` name the files. @default false */
  readonly hasPeerTls?: boolean;
  /** Where the data directories are created. @default the directory for temporary files */
  readonly dataParent?: string;
  /** For a member's number, a command that replaces itself with the program that follows it. */
  readonly launcher?: (member: number) => readonly string[];
  /** For a member's peer port, the port at which the others reach it. @default the same */
  readonly routePeer?: (port: number) => Promise<number>;
  /** Called with every process when it is started, and with the member's number from 0 on. */
  readonly started?: (pid: number, member: number) => void;
}

interface Place {
  readonly name: string;
  /** For clients, members, and clients with TLS. */
  readonly ports: readonly [number, number, number];
  readonly advertisedPeerPort: number;
  readonly hasPeerTls: boolean;
  readonly dataParent: string;
}

export class Server {
  readonly kind: ServerKind;
  readonly name: string;
  readonly port: number;
  readonly securePort: number;
  readonly peerUrl: string;
  readonly #listenPeerUrl: string;
  readonly #dir: string;
  #clusterFlags: readonly string[] = [];
  #hasTls = false;
  #command: readonly string[] = [];
  #started: (pid: number) => void = () => undefined;
  #child: ChildProcess | undefined;

  private constructor(kind: ServerKind, { name, ports, advertisedPeerPort, hasPeerTls, dataParent }: Place) {
    this.kind = kind;
    this.name = name;
    this.port = ports[0];
    const peerHost = `${hasPeerTls ? "https" : "http"}://127.0.0.1`;
    this.peerUrl = `${peerHost}:${advertisedPeerPort}`;
    this.#listenPeerUrl = `${peerHost}:${ports[1]}`;
    this.securePort = ports[2];
    this.#dir = mkdtempSync(join(dataParent, `etcd-bench-${kind}-`));
  }

  static async start(kind: ServerKind): Promise<Server> {
    const [server] = await Server.startCluster(kind, { members: 1, flags: [] });
    return server!;
  }

  /** Resolves when all of them are healthy. */
  static async startCluster(kind: ServerKind, options: ClusterOptions): Promise<Server[]> {
    const servers = await Server.prepareCluster(kind, options);
    const starts = await Promise.allSettled(servers.map((server) => server.run()));
    const failure = starts.find((result) => result.status === "rejected");
    if (failure === undefined) return servers;
    await Promise.all(servers.map((server) => server.remove()));
    throw failure.reason;
  }

  /** Gives them addresses and directories, and starts none. */
  static async prepareCluster(
    kind: ServerKind,
    {
      members,
      flags,
      program = programOf(kind),
      hasTls = false,
      hasPeerTls = false,
      dataParent = tmpdir(),
      launcher = () => [],
      routePeer,
      started,
    }: ClusterOptions,
  ): Promise<Server[]> {
    if (!existsSync(program)) throw new Error(`Cannot start the ${kind} server: ${program} is missing`);
    const servers: Server[] = [];
    for (let n = 0; n < members; n++) {
      const ports = [await reservePort(), await reservePort(), await reservePort()] as const;
      const advertisedPeerPort = (await routePeer?.(ports[1])) ?? ports[1];
      servers.push(new Server(kind, { name: `member-${n}`, ports, advertisedPeerPort, hasPeerTls, dataParent }));
    }
    const cluster = servers.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
    for (const [n, server] of servers.entries()) {
      server.#clusterFlags = [`--initial-cluster=${cluster}`, ...flags];
      server.#hasTls = hasTls;
      server.#command = [...launcher(n), program];
      if (started !== undefined) server.#started = (pid) => started(pid, n);
    }
    return servers;
  }

  /**
   * Starts the process with the existing data directory. Resolves when `/health` is true, with the seconds it took.
   * @param flags override the cluster's, for this start only
   */
  async run(flags: readonly string[] = []): Promise<number> {
    const client = `http://127.0.0.1:${this.port}`;
    const startedMs = performance.now();
    const [program, ...args] = this.#command;
    this.#child = spawn(
      program!,
      [
        ...args,
        `--name=${this.name}`,
        `--data-dir=${this.dataDir}`,
        `--listen-client-urls=${client}${this.#hasTls ? `,https://127.0.0.1:${this.securePort}` : ""}`,
        `--advertise-client-urls=${client}`,
        `--listen-peer-urls=${this.#listenPeerUrl}`,
        `--initial-advertise-peer-urls=${this.peerUrl}`,
        "--quota-backend-bytes=8589934592",
        ...this.#clusterFlags,
        ...flags,
        ...(this.kind === "appliance" ? ["--log-level=error"] : ["--logger=zap", "--log-level=error"]),
      ],
      // Upstream etcd logs every disconnected client, thousands of times.
      { stdio: ["ignore", "ignore", this.kind === "appliance" ? "inherit" : "ignore"] },
    );
    if (this.#child.pid !== undefined) this.#started(this.#child.pid);
    while (!(await isHealthy(client))) {
      if (!this.#isRunning) throw new Error(`The ${this.kind} server exited at its start`);
      if (performance.now() - startedMs > startTimeoutMs) throw new Error(`The ${this.kind} server did not start`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    return (performance.now() - startedMs) / 1000;
  }

  /** Zero while the process does not run. */
  usage(): Usage {
    return this.#isRunning ? processUsage(this.pid) : noUsage;
  }

  get dataDir(): string {
    return join(this.#dir, "data");
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  stop(): Promise<void> {
    return this.#end("SIGTERM");
  }

  /** Like a crash: resolves when the process has exited, some milliseconds after the signal. */
  kill(): Promise<void> {
    return this.#end("SIGKILL");
  }

  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  get #isRunning(): boolean {
    const child = this.#child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (!this.#isRunning) return;
    const child = this.#child!;
    const gone = new Promise((resolve) => child.once("exit", resolve));
    child.kill(signal);
    await gone;
  }
}

/** One member is started for the work, and removed after it. */
export function onServer<Figures>(work: (server: Server) => Promise<Figures>): (kind: ServerKind) => Promise<Figures> {
  return async (kind) => {
    const server = await Server.start(kind);
    return work(server).finally(() => server.remove());
  };
}

/** The version that the program reports. */
export function upstreamVersion(): string {
  const { stdout } = spawnSync(upstreamProgram, ["--version"], { encoding: "utf8" });
  return /etcd Version: (\S+)/.exec(stdout ?? "")?.[1] ?? "missing";
}

export function programOf(kind: ServerKind): string {
  return kind === "appliance" ? applianceProgram : upstreamProgram;
}

async function isHealthy(url: string): Promise<boolean> {
  try {
    const response = await fetch(`${url}/health`);
    return (await response.text()).includes('"health":"true"');
  } catch {
    return false;
  }
}
