// Starts either server, with free ports and a new data directory, for tests that compare the two.
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { freeAddress } from "./addresses.ts";
import { type Addresses, EtcdProcess, fastDataParent, loneMemberFlags, withQuickPasswords } from "./etcd-process.ts";
import { getText } from "./get-text.ts";
import { ownCommand } from "./own-command.ts";
import { upstreamEtcd } from "./upstream.ts";

export type ServerKind = "appliance" | "upstream";

const stopWithinMs = 10_000;

/** The program and its first arguments. */
export function serverCommand(kind: ServerKind, nodeArgs: readonly string[] = []): readonly string[] {
  return kind === "appliance" ? ownCommand("etcd", nodeArgs) : [upstreamEtcd];
}

/**
 * The cluster version is the last entry that a new member itself proposes; 3.0 is only its first guess. From 3.6 on,
 * upstream then raises its storage version in the background. A member without space still serves reads.
 */
async function isReady(endpoint: string): Promise<boolean> {
  const health = await getText(`http://${endpoint}/health?exclude=NOSPACE`);
  if (health?.status !== 200 || !health.body.includes("true")) return false;
  const version = await getText(`http://${endpoint}/version`);
  const body = version?.body ?? "";
  const clusterMinor = Number(/"etcdcluster":"3\.(\d+)/.exec(body)?.[1] ?? 0);
  return clusterMinor >= 6 ? !/"storage":"(3\.5\.0|unknown)"/.test(body) : clusterMinor > 0;
}

export class TestServer {
  readonly kind: ServerKind;
  /** `host:port` of the client listener. */
  readonly endpoint: string;
  readonly dataDir: string;
  readonly #process: EtcdProcess;

  private constructor(kind: ServerKind, process: EtcdProcess, place: Place) {
    this.kind = kind;
    this.endpoint = place.endpoint;
    this.dataDir = place.dataDir;
    this.#process = process;
  }

  /**
   * Resolves when it is healthy and the cluster version is set. The caller stops the server.
   * @throws {Error} If it exits or is not ready in time; with the end of its log
   */
  static async start(
    kind: ServerKind,
    extraArgs: readonly string[] = [],
    { nodeArgs = [], listen, advertised }: TestServerOptions = {},
  ): Promise<TestServer> {
    const dataDir = await mkdtemp(join(fastDataParent, `etcd-test-${kind}-`));
    const endpoint = listen?.client ?? (await freeAddress());
    const peer = listen?.peer ?? (await freeAddress());
    const flags = [...loneMemberFlags(endpoint, peer, advertised), "--data-dir", dataDir];
    const command = [...serverCommand(kind, nodeArgs), ...flags, ...withQuickPasswords(extraArgs)];
    const process = new EtcdProcess(command, { hasChannel: nodeArgs.length > 0 });
    const server = new TestServer(kind, process, { endpoint, dataDir });
    try {
      await process.waitUntilReady(() => isReady(endpoint));
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  get pid(): number {
    return this.#process.child.pid!;
  }

  /** Sends a message to a module in `nodeArgs` and resolves with the next message from it. */
  request(message: string): Promise<unknown> {
    return new Promise((resolve) => {
      this.#process.child.once("message", resolve);
      this.#process.child.send(message);
    });
  }

  get log(): string {
    return this.#process.log.text;
  }

  /** The last lines of the server's log. */
  get logTail(): string {
    return this.#process.log.tail;
  }

  /** Stops reading its standard error. */
  stallLog(): void {
    this.#process.child.stderr?.pause();
  }

  get hasExited(): boolean {
    return !this.#process.isRunning;
  }

  /** Kills the process, as in a crash. Its data remains until it is stopped. */
  async kill(): Promise<void> {
    await this.#process.kill();
  }

  /** Stops the process and removes its data. May be called twice. */
  async stop(): Promise<void> {
    await this.#process.stop(stopWithinMs);
    await rm(this.dataDir, { recursive: true, force: true });
  }
}

interface TestServerOptions {
  /** For the appliance: options of Node. */
  readonly nodeArgs?: readonly string[];
  /** @default free ones */
  readonly listen?: Addresses;
  /**
   * The advertised addresses. A server whose list of members is followed must name addresses of this test.
   * @default those of a default etcd
   */
  readonly advertised?: Addresses;
}

interface Place {
  readonly endpoint: string;
  readonly dataDir: string;
}
