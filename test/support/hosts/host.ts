// One machine of a site: its directory stands for /etc/etcd and /var/lib, and it has an address and ports of its own.
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { type CommandResult, Conversation } from "../command.ts";
import { EtcdProcess } from "../etcd-process.ts";
import { ownCommand } from "../own-command.ts";
import { ServerLog } from "../server-log.ts";

/** Only detects a hang. */
export const hangTimeout = { withinMs: 90_000, everyMs: 200 };

/** For a command, which may restart five members. */
export const commandTimeoutMs = 5 * hangTimeout.withinMs;

export interface Ports {
  readonly client: number;
  readonly peer: number;
}

export interface Installation {
  command(name: "etcd" | "etcdctl"): readonly [string, ...string[]];
  readonly env: Readonly<Record<string, string>>;
}

interface HostSpec {
  readonly name: string;
  readonly address: string;
  readonly ports: Ports;
  readonly directory: string;
  /** @default the programs under test, without further variables */
  readonly installation?: Installation;
}

export class Host {
  readonly name: string;
  readonly ports: Ports;
  readonly directory: string;
  readonly log = new ServerLog();
  address: string;
  readonly #installation: Installation;
  readonly #commands = new Set<Conversation>();
  #server: EtcdProcess | undefined;

  constructor({ name, address, ports, directory, installation = { command: ownCommand, env: {} } }: HostSpec) {
    [this.name, this.address, this.ports, this.directory] = [name, address, ports, directory];
    this.#installation = installation;
    mkdirSync(directory, { recursive: true });
  }

  at(...path: string[]): string {
    return join(this.directory, ...path);
  }

  get clientUrl(): string {
    return `https://${this.address}:${this.ports.client}`;
  }

  /** Without TLS, etcdctl has no admin identity that would select the endpoint. */
  get plainFlags(): string[] {
    return existsSync(this.at("pki")) ? [] : ["--endpoints", `http://${this.address}:${this.ports.client}`];
  }

  /** The content of all files outside the data directory, by path. */
  readFiles(): Record<string, string> {
    const paths = globSync("**/*", { cwd: this.directory, exclude: (path) => /^data/.test(path) });
    const read = (path: string) => (statSync(this.at(path)).isFile() ? readFileSync(this.at(path), "latin1") : "");
    return Object.fromEntries(paths.map((path) => [path, read(path)]));
  }

  /**
   * Asserts that the command fails with this message, and has changed no file. A running member records each new
   * machine's confirmation in its copy of the CA, so call `awaitCurrentCertificates` first.
   */
  async refuses(args: readonly string[], message: RegExp): Promise<void> {
    const before = this.readFiles();
    const { exit, stdout, stderr } = await this.tryCtl(args);
    assert.match(stderr, message, `etcdctl ${args.join(" ")}\n${stdout}${stderr}`);
    assert.notEqual(exit, 0);
    assert.deepEqual(this.readFiles(), before, `etcdctl ${args.join(" ")} has changed a file`);
  }

  get portFlags(): string[] {
    return ["--client-port", String(this.ports.client), "--peer-port", String(this.ports.peer)];
  }

  get env(): Record<string, string> {
    return { ...this.#installation.env, ETCDCTL_FILE: this.at("etcd.conf"), XDG_STATE_HOME: this.at("state") };
  }

  /** Undefined if the file does not exist. */
  certificate(file: string): X509Certificate | undefined {
    return existsSync(this.at("pki", file)) ? new X509Certificate(readFileSync(this.at("pki", file))) : undefined;
  }

  /** Starts etcdctl as root would on this machine: without endpoints, certificates or a user. */
  begin(args: readonly string[], env: Readonly<Record<string, string>> = {}): Conversation {
    const [program, ...own] = this.#installation.command("etcdctl");
    const command = new Conversation(program, [...own, ...args], { env: { ...this.env, ...env } });
    command.endInput();
    this.#commands.add(command);
    return command;
  }

  async tryCtl(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
    timeoutMs = hangTimeout.withinMs,
  ): Promise<CommandResult> {
    const command = this.begin(args, env);
    return command.end(timeoutMs).finally(() => this.#commands.delete(command));
  }

  /** @returns standard output */
  async ctl(...args: string[]): Promise<string> {
    const { exit, stdout, stderr } = await this.tryCtl(args);
    assert.equal(exit, 0, `on ${this.name}: etcdctl ${args.join(" ")}\n${stdout}${stderr}`);
    return stdout;
  }

  get pid(): number {
    return this.#server!.child.pid!;
  }

  get isRunning(): boolean {
    return this.#server?.isRunning === true;
  }

  /** Starts its member or proxy, unless it runs. */
  start(env: Readonly<Record<string, string>> = {}, program = this.#installation.command("etcd")): void {
    if (this.isRunning) return;
    const command = [...program, "--config-file", this.at("etcd.conf")];
    this.#server = new EtcdProcess(command, {
      env: { ...process.env, ...this.#installation.env, ...env },
      log: this.log,
    });
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }

  async waitForExit(): Promise<void> {
    await this.#server?.exited;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.start();
  }

  signal(name: NodeJS.Signals): void {
    this.#server?.child.kill(name);
  }

  async kill(): Promise<void> {
    await this.#server?.kill();
  }

  /** The machine and its disk are gone. */
  async destroy(): Promise<void> {
    for (const command of this.#commands) command.kill("SIGKILL");
    await Promise.all([this.kill(), ...[...this.#commands].map((command) => command.end())]);
    rmSync(this.directory, { recursive: true, force: true });
  }
}
