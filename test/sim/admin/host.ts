import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ClusterMember, type ProxyContact, writeFile } from "../../../src/platform/base/index.ts";
import { checkSettings, type RunResolution, type Settings } from "../../../src/platform/config/index.ts";
import type { Member } from "../../../src/server/core/index.ts";
import { BootstrapError } from "../../../src/server/join/bootstrap-error.ts";
import { findCluster } from "../../../src/server/join/index.ts";
import { formatMembersLine, peersFilePath, recoveryMarkerPath } from "../../../src/store/datadir/layout/index.ts";
import { decodeMembers } from "../../../src/store/membership/index.ts";
import { drawClockFaults, optionsOf } from "../cluster/plan.ts";
import { dirs, Machine, type MachineDeps, type Running } from "../world/machine.ts";
import { serveClients } from "./client-port.ts";
import { copyFromDisk, copyToDisk } from "./data-files.ts";
import { shakeHands, type TlsFiles } from "./tls.ts";
import type { World } from "./world.ts";

/** RestartSec of the unit. */
const restartMs = 5_000;
const silent = { debug() {}, info() {}, warn() {}, error() {} };

type Site = World & { readonly hosts: readonly Host[]; at(address: string): Host | undefined };

/** The simulated disk that a data directory stands for. */
interface Data {
  readonly machine: Machine;
  /** The machine reads them at each start. */
  readonly options: { advertiseClientUrls: readonly string[] };
}

/**
 * A machine whose service starts a member from the settings file in its directory. The data directory is real too, but
 * without `hasService` it has only the IDs at the start of the WAL, and the peers file.
 */
export class Host {
  readonly name: string;
  readonly directory: string;
  addresses: string[];
  /** Those of the last start. */
  settings: Settings | undefined;
  startedAtSeconds = 0;
  starts = 0;
  crashedAtMs = Number.NEGATIVE_INFINITY;
  /** It lacks the appliance's pages. */
  isUpstream = false;
  /** It reports that another release is installed, also after a restart. */
  isRestartPending = false;
  /** A firewall rejects clients. Members still reach it. */
  rejectsClients = false;
  proxies: readonly ProxyContact[] = [];
  /** Commands can stop and start its member, and find all of the member's data in the real directory. */
  hasService = false;
  readonly #site: Site;
  readonly #disks: Data[] = [];
  #machine: Machine | undefined;
  #closePort: (() => Promise<void>) | undefined;
  #isEnabled = false;
  #isBusy = false;
  #nextStartMs = 0;
  #startedWith = "";
  #decoded: { readonly json: string | undefined; readonly members: readonly ClusterMember[] } = {
    json: undefined,
    members: [],
  };
  #recorded: readonly ClusterMember[] = [];

  constructor(site: Site, { name, address }: { readonly name: string; readonly address: string }) {
    this.#site = site;
    this.name = name;
    this.addresses = [address];
    const suffix = site.hosts.some((host) => host.name === name) ? "-new" : "";
    this.directory = join(site.directory, name + suffix);
    mkdirSync(this.directory);
  }

  at(...path: string[]): string {
    return join(this.directory, ...path);
  }

  get machine(): Machine | undefined {
    return this.#machine;
  }

  get running(): Running | undefined {
    return this.#machine?.running;
  }

  get member(): Member | undefined {
    return this.running?.member;
  }

  get memberId(): bigint | undefined {
    return this.#machine?.id;
  }

  get isServing(): boolean {
    return this.running?.isReady() === true && this.#closePort !== undefined;
  }

  /** The member list as its running member has it. */
  get members(): readonly ClusterMember[] {
    const json = this.#site.network.endpoint(this.memberId ?? 0n)?.handler.membersJson();
    if (json !== this.#decoded.json) this.#decoded = { json, members: json === undefined ? [] : decodeMembers(json) };
    return this.#decoded.members;
  }

  get tls(): TlsFiles {
    return { caFile: this.settings?.peerTrustedCaFile, certFile: this.settings?.peerCertFile };
  }

  /** Whether the service is stopped, or its settings file has changed since its start. */
  get needsStart(): boolean {
    return !this.#isEnabled || this.#startedWith !== readFileSync(this.at("etcd.conf"), "utf8");
  }

  listensAt(url: string, port: "listenClientUrls" | "listenPeerUrls"): boolean {
    if (this.member === undefined || !this.addresses.includes(new URL(url).hostname)) return false;
    return this.settings![port].some(({ href }) => href === url);
  }

  canDial(other: Host, scheme = ""): boolean {
    const peerUrls = this.members.find(({ id }) => id === other.memberId)?.peerUrls ?? [];
    return peerUrls.some((url) => url.startsWith(scheme) && this.reaches(other, url));
  }

  reaches(other: Host, peerUrl: string): boolean {
    if (!other.listensAt(peerUrl, "listenPeerUrls")) return false;
    return peerUrl.startsWith("http:") || shakeHands(this.tls, other.tls, new URL(peerUrl).hostname) !== undefined;
  }

  /** Brings the real data directory up to date, if it has the data of the last start. */
  async publishData(): Promise<void> {
    const data = this.hasService ? this.#findData() : undefined;
    if (data !== undefined) await copyFromDisk(data.machine.disks.files, this.at("data/member"));
  }

  start(): void {
    this.#isEnabled = true;
    this.#nextStartMs = 0;
  }

  async stop(): Promise<void> {
    this.#isEnabled = false;
    await this.#site.until(() => !this.#isBusy);
    const { running } = this;
    if (running === undefined) return;
    this.#isBusy = true;
    // A process that crashes meanwhile never finishes closing its port.
    await Promise.race([this.#close(), this.#site.until(() => running.incarnation.isOver)]);
    if (this.running === running) this.#machine!.stop();
    await this.#site.until(() => running.incarnation.isOver);
    this.#isBusy = false;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.start();
  }

  /** The service is started again after `downMs`. */
  crash(downMs = Number.POSITIVE_INFINITY): void {
    this.crashedAtMs = this.#site.loop.nowMs;
    this.#nextStartMs = this.crashedAtMs + downMs;
    this.#closePort = undefined;
    this.#machine?.crash("machine");
  }

  /** The machine and its addresses are gone. */
  destroy(): void {
    this.crash();
    this.#isEnabled = false;
    this.addresses = [];
  }

  poll(): void {
    const site = this.#site;
    if (this.running !== undefined) {
      site.check(this.#findData()?.machine === this.#machine, "a running member keeps its data", this.name);
      const { members } = this;
      if (members !== this.#recorded && members.length > 1) {
        writeFileSync(peersFilePath(this.at("data")), formatMembersLine(members));
      }
      this.#recorded = members;
    } else if (this.#isEnabled && !this.#isBusy && site.loop.nowMs >= this.#nextStartMs) {
      this.#isBusy = true;
      this.#nextStartMs = site.loop.nowMs + restartMs;
      this.#start()
        .catch((error) => {
          if (!(error instanceof BootstrapError)) throw error;
          site.trace.add(site.mask(`${this.name} does not start: ${error.message}`));
        })
        .then(() => (this.#isBusy = false), site.fail);
    }
  }

  async #close(): Promise<void> {
    const close = this.#closePort;
    this.#closePort = undefined;
    await close?.();
  }

  #findData(): Data | undefined {
    const path = this.at("data/member/DISK");
    return existsSync(path) ? this.#disks[Number(readFileSync(path, "utf8"))] : undefined;
  }

  async #start(): Promise<void> {
    const path = this.at("etcd.conf");
    this.#startedWith = readFileSync(path, "utf8");
    const readFile = async () => Buffer.from(this.#startedWith);
    const { errors, resolution } = await checkSettings({ argv: ["--config-file", path], env: {}, readFile });
    if (errors.length > 0) throw errors[0];
    const { settings } = resolution!;
    const missing = [settings.certFile, settings.trustedCaFile].find((file) => file !== "" && !existsSync(file));
    if (missing !== undefined) throw new BootstrapError(`${missing} is missing`);
    const data = this.#findData() ?? (await this.#createData(resolution!));
    const { machine } = data;
    if (machine.isRetired) throw new BootstrapError("it was removed from its cluster");
    [this.settings, this.#machine, this.#closePort] = [settings, machine, undefined];
    data.options.advertiseClientUrls = settings.advertiseClientUrls.map(({ href }) => href);
    await this.#passRecoveryMarker(machine);
    machine.switchOn();
    // A crash may end this start.
    await this.#site.until(() => machine.running !== undefined, 1_000);
  }

  async #passRecoveryMarker({ disks }: Machine): Promise<void> {
    const path = recoveryMarkerPath(this.at("data"));
    if (!existsSync(path)) return;
    // The simulated disk takes its time from the member's process, which has exited.
    disks.files.configure({});
    await writeFile(disks.files, recoveryMarkerPath("/data"), readFileSync(path));
    rmSync(path);
    this.#site.forgetLogs();
  }

  #findCluster(resolution: RunResolution): ReturnType<typeof findCluster> {
    const site = this.#site;
    const { network, clock } = site;
    const query = (url: string): Host => {
      const host = site.at(new URL(url).hostname);
      if (host === undefined || !this.reaches(host, url)) throw new Error("connection refused");
      return host;
    };
    return findCluster(resolution, {
      ...{ clock, logger: silent, lookupHost: async (host) => [host], lookupSrv: async () => [] },
      sha1: (bytes) => createHash("sha1").update(bytes).digest(),
      peers: {
        members: async (url) => ({ clusterId: query(url).member!.clusterId, members: query(url).members }),
        clusterVersion: async (url) => network.endpoint(query(url).memberId!)!.handler.clusterVersion(),
      },
    });
  }

  /** A new disk, which is empty or has what a restore has put into the real directory. */
  async #createData(resolution: RunResolution): Promise<Data> {
    const site = this.#site;
    const { loop, random, network, trace, count, plan } = site;
    const { settings } = resolution;
    this.settings = settings;
    const isRestored = existsSync(this.at("data/member/store"));
    const found = isRestored ? {} : await this.#findCluster(resolution);
    const options = { ...optionsOf(0, plan), ...found, name: settings.name };
    const deps: MachineDeps = {
      ...{ loop, random, network, trace, count, repairsData: false },
      findMachine: () => undefined,
      snapshotCutPerMille: () => 0,
      snapshotStalls: () => false,
      firstStart() {},
      takesSnapshot() {},
      beginsStoreLog() {},
      started: (_, running) => void this.#started(data, running).catch(site.fail),
      failed: (_, error) => site.fail(error),
    };
    const clockFaults = { ...drawClockFaults(random, plan), sliceGapMsMax: 0 };
    const machine = new Machine(deps, { options, clockFaults, takesFiles: true, storeHabits: plan.storeHabits });
    machine.disks.preallocatedBytesMax = 64 << 10;
    const data = { machine, options };
    this.#disks.push(data);
    if (isRestored) {
      await copyToDisk(this.at("data/member"), machine.disks.files);
      writeFileSync(this.at("data/member/DISK"), String(this.#disks.indexOf(data)));
    }
    return data;
  }

  async #started(data: Data, running: Running): Promise<void> {
    const site = this.#site;
    site.clusterIds.set(running.member.id, running.member.clusterId);
    this.starts++;
    this.startedAtSeconds = site.loop.nowMs / 1_000;
    if (this.#findData() === undefined) {
      const files = data.machine.disks.files.crashed({ unsynced: "kept" });
      const { name } = (await files.readDirectory(dirs.wal)).find((entry) => entry.name.endsWith(".wal"))!;
      mkdirSync(this.at("data/member/wal"), { recursive: true });
      writeFileSync(this.at("data/member/wal", name), (await files.readFile(join(dirs.wal, name))).subarray(0, 512));
      writeFileSync(this.at("data/member/DISK"), String(this.#disks.indexOf(data)));
    }
    await site.until(() => running.isReady() || running.incarnation.isOver, Number.POSITIVE_INFINITY);
    if (this.running?.incarnation === running.incarnation)
      this.#closePort = serveClients(site, this.directory, running);
  }
}
