// One Patroni with its PostgreSQL.
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdProcess } from "../../support/etcd-process.ts";
import { otherUid } from "../../support/other-user.ts";
import type { ServerLog } from "../../support/server-log.ts";
import { hangMs, runToSuccess } from "../support/run-to-success.ts";

/**
 * Seconds. Patroni demotes a primary that cannot reach etcd for `retry_timeout`, and requires that
 * loop_wait + 2 * retry_timeout <= ttl. The TTL is its default.
 */
const timing = { ttl: 30, loop_wait: 1, retry_timeout: 14 };

/**
 * PostgreSQL refuses to run as root. In a user namespace it has another ID and can still read root's cache. The other
 * namespaces make one signal end all processes and free their shared memory, like the failure of a machine.
 */
const launcher = [
  ...["unshare", `--map-user=${otherUid}`, `--map-group=${otherUid}`],
  ...["--ipc", "--pid", "--mount-proc", "--fork", "--kill-child"],
];

interface NodeOptions {
  readonly bin: string;
  readonly directory: string;
  /** The name of the PostgreSQL cluster. */
  readonly scope: string;
  /** The section `etcd3` or `etcd` of its settings. */
  readonly store: object;
}

/** Part of the response to GET /patroni. */
interface NodeStatus {
  readonly role: string;
  readonly state: string;
  readonly timeline?: number;
  readonly replication_state?: string;
}

export class PatroniNode {
  readonly name: string;
  readonly #bin: string;
  readonly #addresses: { readonly rest: string; readonly sql: string };
  readonly #process: EtcdProcess;

  private constructor(name: string, parts: { bin: string; rest: string; sql: string; process: EtcdProcess }) {
    this.name = name;
    this.#bin = parts.bin;
    this.#addresses = parts;
    this.#process = parts.process;
  }

  /** Starts it and returns at once. */
  static async start(name: string, { bin, directory, scope, store }: NodeOptions): Promise<PatroniNode> {
    const home = join(directory, name);
    const [rest, sql] = [await freeAddress(), await freeAddress()];
    const settings = {
      name,
      scope,
      ...store,
      watchdog: { mode: "off" },
      restapi: { listen: rest, connect_address: rest },
      bootstrap: { dcs: timing, initdb: ["no-sync", { locale: "C" }] },
      postgresql: {
        listen: sql,
        connect_address: sql,
        bin_dir: bin,
        data_dir: join(home, "data"),
        pgpass: join(home, "pgpass"),
        authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
        pg_hba: ["all", "replication"].map((database) => `host ${database} all 127.0.0.0/8 trust`),
        basebackup: ["no-sync", { checkpoint: "fast" }],
        parameters: {
          fsync: "off",
          shared_buffers: "16MB",
          unix_socket_directories: "",
          // The default leaves files in /dev/shm when PostgreSQL is killed.
          dynamic_shared_memory_type: "mmap",
        },
      },
    };
    const file = join(home, "patroni.yml");
    await mkdir(home);
    await writeFile(file, JSON.stringify(settings));
    // Other variables could override settings, or send it to an HTTP proxy.
    const env = { PATH: process.env.PATH, HOME: home };
    const running = new EtcdProcess([...launcher, join(bin, "patroni"), file], { env });
    return new PatroniNode(name, { bin, rest, sql, process: running });
  }

  get log(): ServerLog {
    return this.#process.log;
  }

  get isRunning(): boolean {
    return this.#process.isRunning;
  }

  async status(): Promise<NodeStatus> {
    return (await (await this.#fetch("/patroni")).json()) as NodeStatus;
  }

  /** Asks this primary to hand over. @throws {Error} If Patroni refuses. */
  async switchOver(to: PatroniNode): Promise<void> {
    const body = JSON.stringify({ leader: this.name, candidate: to.name });
    const response = await this.#fetch("/switchover", { method: "POST", body });
    const text = await response.text();
    // 503: it has begun, and Patroni has stopped waiting for the outcome.
    if (!response.ok && response.status !== 503) throw new Error(`switchover: ${response.status} ${text}`);
  }

  /** @returns the rows */
  async sql(statement: string): Promise<string[]> {
    const url = `postgresql://postgres@${this.#addresses.sql}/postgres`;
    const flags = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align"];
    const output = await runToSuccess([join(this.#bin, "psql"), ...flags, "--command", statement, url]);
    return output.split("\n").slice(0, -1);
  }

  /** Kills Patroni and PostgreSQL. */
  async kill(): Promise<void> {
    await this.#process.kill();
  }

  #fetch(path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`http://${this.#addresses.rest}${path}`, { ...init, signal: AbortSignal.timeout(hangMs) });
  }
}
