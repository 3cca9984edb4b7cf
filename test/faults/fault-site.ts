// The installation that all rows share: three members with TLS and users, both proxies, backups, Prometheus, and the
// console in a browser. Beside another cluster, members wait so long for a CPU that doctor reports them as unreachable.
// @weight machine
import assert from "node:assert/strict";
import { once } from "node:events";
import { chmodSync, cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import type { Page } from "playwright-core";
import { LightClient } from "../../src/client/light/index.ts";
import { applianceVersion, type Finding } from "../../src/platform/base/index.ts";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { startBrowser } from "../console/page/browser.ts";
import { appUser, Site } from "../lifecycle/site.ts";
import { SmallDisk } from "../store/durability/small-disk.ts";
import { freeAddress } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import type { CommandResult } from "../support/command.ts";
import { EtcdProcess } from "../support/etcd-process.ts";
import { type Host, hangTimeout } from "../support/hosts/host.ts";
import { ownCommand } from "../support/own-command.ts";
import { Machine } from "./machine.ts";
import { type Prometheus, startPrometheus } from "./prometheus.ts";

const { Put } = services["etcdserverpb.KV"];
const { MoveLeader, Status } = services["etcdserverpb.Maintenance"];

const firstBackupAgeDays = 3;
const backupFiles = ["backups", "backup.prom"];
const diskBytes = 512 * 2 ** 20;
const copyScript = `#!/bin/sh
cd "$(dirname "$0")"
if [ -e bucket-fails ]; then echo 'access denied' >&2; exit 1; fi
mkdir -p bucket
case $1 in
put) cp "$2" "bucket/$3" ;;
list) ls bucket ;;
get) cp "bucket/$2" "$3" ;;
esac
`;

export class FaultSite {
  /** The operator's machine, with the backups and the console. It has no fault. */
  m1!: Machine;
  m2!: Machine;
  /** Its data is on `disk`, and it has an installation of its own. */
  m3!: Machine;
  proxy!: Machine;
  disk!: SmallDisk;
  prometheus!: Prometheus;
  #site!: Site;
  #page!: Page;
  readonly #cleanups: (() => unknown)[] = [];

  static async create(t: TestContext, prometheusBin: string): Promise<FaultSite> {
    const site = new FaultSite();
    t.after(async () => {
      for (const cleanUp of site.#cleanups.reverse()) await cleanUp();
    });
    await site.#startServers(t);
    await site.#startPrometheus(prometheusBin);
    await site.#openConsole();
    return site;
  }

  get members(): readonly Machine[] {
    return [this.m1, this.m2, this.m3];
  }

  get proxyUrl(): string {
    return `http://localhost:${this.proxy.host.ports.client}`;
  }

  /** Without systemd, a cluster command needs these to restart a member. */
  get restartFlags(): readonly string[] {
    return this.#site.restartFlags;
  }

  get logTails(): string {
    return this.#site.logTails;
  }

  /** What etcd-backup.service runs. */
  backUp(env: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
    const host = this.#site.members[0]!;
    return host.tryCtl(["backup"], {
      ...env,
      ETCD_BACKUP_MEMBER_FILE: host.at("etcd.conf"),
      ETCD_BACKUP_DIRECTORY: host.at("backups"),
      ETCD_BACKUP_METRICS_FILE: host.at("backup.prom"),
      ETCD_BACKUP_COPY_TO: host.at("copy"),
    });
  }

  /** Puts back the files of the first backup, as if none had been taken for days. */
  undoBackups(): void {
    for (const path of backupFiles.map((name) => this.m1.host.at(name))) {
      rmSync(path, { recursive: true });
      renameSync(`${path}.first`, path);
    }
  }

  async runDoctor(machine: Machine, flags: readonly string[]): Promise<Finding[]> {
    const login =
      machine === this.proxy ? ["--endpoints", this.proxyUrl, "--user", `${appUser.user}:${appUser.password}`] : [];
    const args = ["doctor", "-w", "json", ...this.#doctorFlags, ...login, ...flags];
    const { stdout, stderr, exit } = await machine.host.tryCtl(args, { TEST_CLOCK_FILE: machine.env.TEST_CLOCK_FILE! });
    assert.equal(stderr, "");
    const findings: Finding[] = JSON.parse(stdout);
    assert.equal(exit, findings.some(({ severity }) => severity === "problem") ? 1 : 0);
    return findings;
  }

  /** Refreshes the console's findings. @returns the visible text of those that need attention */
  async readConsole(): Promise<string[]> {
    const region = this.#page.getByRole("region", { name: "Findings" });
    const [response] = await Promise.all([
      this.#page.waitForResponse(/api\/doctor$/),
      region.getByRole("button", { name: "Refresh" }).click(),
    ]);
    await response.finished();
    await this.#page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
    return region.locator("ul.plain > li").allInnerTexts();
  }

  /** A client with the identity of root. */
  async withClient<T>({ host }: Machine, work: (client: LightClient) => Promise<T>): Promise<T> {
    const identity = this.m1.host.at("pki/m1-admin.pem");
    const tls = { caFile: this.m1.host.at("pki/ca.crt"), certFile: identity, keyFile: identity };
    const client = new LightClient({ endpoints: [host.clientUrl], tls });
    return work(client).finally(() => client.close());
  }

  async putMegabyte(): Promise<void> {
    const request = etcdserverpb.PutRequest.create({ key: Buffer.from("large"), value: Buffer.alloc(2 ** 20, 1) });
    await this.withClient(this.m1, (client) => client.unary(Put, request, { timeoutMs: 3_000 }));
  }

  async moveLeader(to: Machine): Promise<void> {
    const options = { timeoutMs: 5_000 };
    const getStatus = (client: LightClient) => client.unary(Status, etcdserverpb.StatusRequest.create(), options);
    await eventually(`${to.name} leads`, async () => {
      const statuses = await Promise.all(this.members.map((machine) => this.withClient(machine, getStatus)));
      const targetId = statuses[this.members.indexOf(to)]!.header!.memberId;
      if (statuses.every(({ leader }) => leader === targetId)) return true;
      const from = this.members[statuses.findIndex(({ header, leader }) => header!.memberId === leader)]!;
      const request = etcdserverpb.MoveLeaderRequest.create({ targetId });
      await this.withClient(from, (client) => client.unary(MoveLeader, request, options));
      return false;
    });
  }

  /** A gRPC proxy that uses `first` until it has a reason not to. @returns its URL */
  async startGrpcProxy(t: TestContext, first: Machine): Promise<string> {
    const [address, identity] = [await freeAddress(), this.proxy.host.at("pki/p1-proxy.pem")];
    const endpoints = [...new Set([first, ...this.members])].map(({ host }) => host.clientUrl);
    const tls = ["--cacert", this.proxy.host.at("pki/ca.crt"), "--cert", identity, "--key", identity];
    const flags = ["--listen-addr", address, "--endpoints", endpoints.join(), ...tls];
    const proxy = new EtcdProcess([...ownCommand("etcd"), "grpc-proxy", "start", ...flags]);
    t.after(() => proxy.kill());
    await eventually("the gRPC proxy listens", async () => !proxy.isRunning || fetch(`http://${address}/`));
    assert.ok(proxy.isRunning, proxy.log.tail);
    return `http://${address}`;
  }

  get #doctorFlags(): string[] {
    return ["--command-timeout=2s", "--backup", this.m1.host.at("backups")];
  }

  async #startServers(t: TestContext): Promise<void> {
    const site = await Site.create(t, { startDays: -firstBackupAgeDays });
    this.#site = site;
    await site.members[0]!.ctl("put", "oldest", "the value that diverges");
    writeFileSync(site.members[0]!.at("copy"), copyScript, { mode: 0o755 });
    const { exit, stderr } = await this.backUp();
    assert.equal(exit, 0, stderr);
    for (const name of backupFiles) renameSync(site.members[0]!.at(name), site.members[0]!.at(`${name}.first`));
    site.advanceClock(firstBackupAgeDays);
    const adopt = async (host: Host): Promise<Machine> => {
      await host.stop();
      const machine = new Machine(host, await freeAddress());
      this.#cleanups.push(() => host.kill().then(() => machine.close()));
      return machine;
    };
    const machines = await Promise.all([...site.members, site.proxy].map(adopt));
    [this.m1, this.m2, this.m3, this.proxy] = machines as [Machine, Machine, Machine, Machine];
    const data = this.m3.host.at("data");
    renameSync(data, `${data}.moved`);
    this.disk = new SmallDisk(data, diskBytes);
    this.#cleanups.push(() => this.disk.remove());
    chmodSync(data, 0o700);
    cpSync(`${data}.moved`, data, { recursive: true });
    this.m3.install(applianceVersion);
    // A member that returns must be in use again before the next row.
    this.proxy.settings.ETCD_PROXY_FAILURE_WAIT = "500";
    for (const machine of machines) machine.start();
    await site.waitUntilHealthy();
    assert.equal((await this.backUp()).exit, 0);
  }

  async #startPrometheus(bin: string): Promise<void> {
    // This does what node_exporter's textfile collector does.
    const exporter = createServer((_, response) => response.end(readFileSync(this.m1.host.at("backup.prom"))));
    await once(exporter.listen(0, "127.0.0.1"), "listening");
    this.#cleanups.push(() => exporter.close());
    const node = [{ name: "m1", metricsAddress: `127.0.0.1:${(exporter.address() as AddressInfo).port}` }];
    const jobs = { etcd: this.members, "etcd-proxy": [this.proxy], node };
    this.prometheus = await startPrometheus(bin, { directory: this.#site.directory, jobs });
    this.#cleanups.push(() => this.prometheus.stop());
  }

  async #openConsole(): Promise<void> {
    const served = this.m1.host.begin(["console", "--port=0", ...this.#doctorFlags]);
    await served.until(/The console is at \S+\n/, hangTimeout.withinMs);
    const browser = await startBrowser();
    this.#cleanups.push(browser.stop);
    this.#page = await browser.context.newPage();
    await this.#page.goto(/http\S+/.exec(served.stdout)![0]);
    await this.#page.getByRole("link", { name: "Cluster", exact: true }).click();
  }
}
