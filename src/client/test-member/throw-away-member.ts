import { mkdtemp, rm } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberProcess } from "./member-process.ts";
import type { TestEtcd, TestEtcdOptions } from "./types.ts";

const host = "127.0.0.1";
/** Another process may take a free port before the member binds it. */
const attemptsMax = 5;

interface MemberSetup {
  readonly directory: string;
  readonly endpoint: string;
  readonly flags: readonly string[];
  readonly isUsual: boolean;
  readonly caFile: string | undefined;
}

async function prepareSetup({ args = [], tls = false }: TestEtcdOptions): Promise<MemberSetup> {
  const directory = await mkdtemp(join(tmpdir(), "test-etcd-"));
  const [clientPort, peerPort] = await freePorts(host, 2);
  const endpoint = `${tls ? "https" : "http"}://${host}:${clientPort}`;
  const peer = `http://${host}:${peerPort}`;
  const flags = [
    "--data-dir",
    join(directory, "data"),
    "--unsafe-no-fsync",
    "--listen-client-urls",
    endpoint,
    "--advertise-client-urls",
    endpoint,
    "--listen-peer-urls",
    peer,
    "--initial-advertise-peer-urls",
    peer,
    "--initial-cluster",
    `default=${peer}`,
    // Tests do not need slow password hashing.
    "--bcrypt-cost",
    "4",
    ...(tls ? ["--auto-tls"] : []),
    ...args,
  ];
  const caFile = tls ? join(directory, "data", "fixtures", "client", "cert.pem") : undefined;
  return { directory, endpoint, flags, isUsual: args.length === 0 && !tls, caFile };
}

export class ThrowAwayMember implements TestEtcd {
  readonly endpoint: string;
  readonly #setup: MemberSetup;
  #process: MemberProcess;
  #rootPassword: string | undefined;

  private constructor(setup: MemberSetup) {
    this.endpoint = setup.endpoint;
    this.#setup = setup;
    this.#process = new MemberProcess(setup);
  }

  /** Starts the member without waiting until it serves. */
  static async begin(options: TestEtcdOptions): Promise<ThrowAwayMember> {
    return new ThrowAwayMember(await prepareSetup(options));
  }

  /** Resolves when it serves. @throws {Error} with its log if it cannot start */
  static async start(options: TestEtcdOptions): Promise<ThrowAwayMember> {
    for (let attempt = 1; ; attempt += 1) {
      const member = await ThrowAwayMember.begin(options);
      try {
        await member.ready();
        return member;
      } catch (error) {
        await member.stop();
        if (!member.log.includes("address already in use") || attempt === attemptsMax) throw error;
      }
    }
  }

  get clientOptions(): TestEtcd["clientOptions"] {
    const { caFile } = this.#setup;
    const password = this.#rootPassword;
    return {
      endpoints: [this.endpoint],
      ...(caFile === undefined ? {} : { tls: { caFile } }),
      ...(password === undefined ? {} : { credentials: { user: "root", password } }),
    };
  }

  get log(): string {
    return this.#process.log;
  }

  /** @throws {Error} with its log if it exited */
  async ready(): Promise<void> {
    if (!(await this.#process.ready())) throw new Error(`etcd did not start:\n${this.log}`);
  }

  async enableAuth(password: string): Promise<void> {
    // The library is imported lazily, because a static import would delay the start of the first member.
    const { Client } = await import("../library/index.ts");
    const client = new Client(this.clientOptions);
    try {
      await client.users.add("root", { password });
      await client.roles.add("root");
      await client.users.grantRole("root", "root");
      await client.auth.enable();
    } finally {
      await client.close();
    }
    this.#rootPassword = password;
  }

  kill(): Promise<void> {
    return this.#process.kill();
  }

  async restart(): Promise<void> {
    await this.kill();
    this.#process = new MemberProcess(this.#setup);
    await this.ready();
  }

  async stop(): Promise<void> {
    await this.#process.end();
    // A killed member could not remove its own directory.
    await rm(this.#setup.directory, { recursive: true, force: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** Distinct ports that are currently free. */
async function freePorts(host: string, count: number): Promise<readonly number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  const ports = await Promise.all(
    servers.map(async (server) => {
      await new Promise<void>((resolve, reject) => {
        server.once("error", reject).listen(0, host, resolve);
      });
      return (server.address() as AddressInfo).port;
    }),
  );
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
