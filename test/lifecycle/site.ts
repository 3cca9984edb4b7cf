// A cluster as the manual sets it up, with TLS, users and a proxy, on machines whose clock can be set forward. Nothing
// but the printed instructions and the join files goes from one machine to another.
// @weight core
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import type { Teardown } from "../admin/cluster/machines.ts";
import { restartCommand } from "../admin/cluster/restart-command.ts";
import { loopbackHost, otherLoopbackHosts, spareLoopbackHost } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { copyFiles } from "../support/copy-files.ts";
import { fastDataParent } from "../support/etcd-process.ts";
import { Host, hangTimeout, type Installation, type Ports } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";

export const addresses: readonly string[] = [loopbackHost, ...otherLoopbackHosts, spareLoopbackHost];
export const dayMs = 24 * 3_600_000;
/** May read and write below `app/`. */
export const appUser = { user: "app", password: "secret" };

/** Tests hash passwords faster, and proxies ask the members more often. A stall must not change the leader. */
const tuning = { ETCD_BCRYPT_COST: "4", ETCD_PROXY_REFRESH_INTERVAL: "1000", ETCD_ELECTION_TIMEOUT: "2000" };

export class Site implements Installation {
  readonly directory: string;
  /** The machines of the current members. */
  members: Host[] = [];
  proxy!: Host;
  /** Flags with which a cluster command restarts members. */
  restartFlags: readonly string[] = [];
  readonly #hosts: Host[] = [];
  #offsetMs = 0;
  #release = 0;
  #preloads: readonly string[] = [];
  #settings: Readonly<Record<string, string>> = {};

  private constructor(parent: string) {
    this.directory = mkdtempSync(join(parent, "etcd-site-"));
  }

  /**
   * @param size - The number of members, at most four.
   * @param startDays - How far the clock is ahead at first.
   * @param isPlain - Leaves out TLS and users.
   * @param parent - The directory for the machines' files.
   * @param preloads - Scripts that every program loads first.
   * @param settings - Variables for every program.
   */
  static async create(
    t: Teardown,
    {
      size = 3,
      startDays = 0,
      initFlags = [] as readonly string[],
      parent = fastDataParent,
      isPlain = false,
      preloads = [] as readonly string[],
      settings = {},
    } = {},
  ): Promise<Site> {
    const site = new Site(parent);
    t.after(() => site.#dispose());
    [site.#preloads, site.#settings] = [[join(import.meta.dirname, "shifted-clock.cjs"), ...preloads], settings];
    site.advanceClock(startDays);
    const restart = (name: string) => site.members.find((host) => host.name === name)!.restart();
    site.restartFlags = ["--restart-command", await restartCommand(t, restart)];
    await site.#createCluster(size, isPlain ? initFlags : ["--tls", ...initFlags]);
    if (!isPlain) await site.enableUsers();
    site.proxy = await site.addProxy("p1");
    return site;
  }

  get env(): Record<string, string> {
    const preload = this.#preloads.map((path) => `--require=${path}`).join(" ");
    const clock = { TEST_CLOCK_FILE: join(this.directory, "clock"), APPLIANCE_NODE_OPTIONS: preload };
    return {
      ...clock,
      ...(process.env.APPLIANCE_TEST_BUILD === undefined && { NODE_OPTIONS: preload }),
      ...tuning,
      ...this.#settings,
    };
  }

  command(name: "etcd" | "etcdctl"): readonly [string, ...string[]] {
    return this.#release === 0 ? ownCommand(name) : [join(this.directory, `release-${this.#release}`, "bin", name)];
  }

  /** Puts the built programs in another place, and removes those that an earlier call installed while they run. */
  installRelease(): void {
    const built = process.env.APPLIANCE_TEST_BUILD;
    if (built === undefined) return;
    const pathOf = (release: number) => join(this.directory, `release-${release}`);
    cpSync(built, pathOf(this.#release + 1), { recursive: true, verbatimSymlinks: true });
    rmSync(pathOf(this.#release++), { recursive: true, force: true });
  }

  get nowMs(): number {
    return Date.now() + this.#offsetMs;
  }

  advanceClock(days: number): void {
    this.#offsetMs += days * dayMs;
    writeFileSync(join(this.directory, "clock.new"), String(this.#offsetMs));
    renameSync(join(this.directory, "clock.new"), join(this.directory, "clock"));
  }

  /** A machine with nothing but the package. */
  async addHost(name: string, address: string, ports?: Ports): Promise<Host> {
    const directory = join(this.directory, `${this.#hosts.length}-${name}`);
    ports ??= { client: await reservePort(), peer: await reservePort() };
    this.#hosts.push(new Host({ name, address, ports, directory, installation: this }));
    return this.#hosts.at(-1)!;
  }

  async addProxy(name: string, ...flags: string[]): Promise<Host> {
    const [host, member] = [await this.addHost(name, spareLoopbackHost), this.members[0]!];
    const place = ["--out", host.directory, "--client-port", String(host.ports.client), "--data-dir", host.at("data")];
    await member.ctl("cluster", "add-proxy", `${name}=${host.address}`, ...place, ...flags, "--yes");
    await host.ctl("init", "--from", host.at(`${name}.join`), "--yes");
    host.start();
    assert.ok(await host.log.shows(/ready to forward/, { ...hangTimeout, from: 0 }), host.log.tail);
    return host;
  }

  async waitUntilHealthy(): Promise<void> {
    await eventually(
      "all members are healthy",
      () => this.members[0]!.ctl(...this.members[0]!.plainFlags, "endpoint", "health", "--cluster"),
      hangTimeout,
    );
  }

  /** For the message of a failure. */
  get logTails(): string {
    const lines = (host: Host) => host.log.text.trimEnd().split("\n").slice(-12).join("\n");
    return [...this.members, this.proxy].map((host) => `--- ${host.name}\n${lines(host)}`).join("\n");
  }

  async #createCluster(size: number, flags: readonly string[]): Promise<void> {
    const first = await this.addHost("m1", addresses[0]!);
    this.members = [first];
    for (let n = 2; n <= size; n++) this.members.push(await this.addHost(`m${n}`, addresses[n - 1]!, first.ports));
    const list = this.members.map(({ name, address }) => `${name}=${address}`).join();
    const place = (host: Host) => ["--name", host.name, "--data-dir", host.at("data"), ...host.portFlags];
    const init = ["init", "--cluster", list];
    const printed = await first.ctl(...init, ...place(first), ...flags);
    for (const host of flags.includes("--tls") ? [] : this.members.slice(1)) {
      await host.ctl(...init, ...place(host), "--token", /--token (\S+)/.exec(printed)![1]!);
    }
    await copyFiles(printed, { from: first, to: this.members });
    for (const host of this.members) host.start();
    await this.waitUntilHealthy();
  }

  async enableUsers(root = "root --no-password"): Promise<void> {
    const host = this.members.at(-1)!;
    for (const command of [
      `user add ${root}`,
      "user grant-role root root",
      "role add app",
      "role grant-permission app readwrite app/ --prefix",
      `user add ${appUser.user}:${appUser.password}`,
      "user grant-role app app",
      "auth enable",
    ]) {
      await host.ctl(...host.plainFlags, ...command.split(" "));
    }
  }

  async #dispose(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.destroy()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
