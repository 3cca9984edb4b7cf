// Machines with a loopback address each and the same ports, as `etcdctl init` and `etcdctl cluster` set them up. Their
// members start with the written settings only.
// @weight core
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { freeAddress, loopbackHost, otherLoopbackHosts, spareLoopbackHost } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { ClusterMember, type MemberSpec } from "../../support/cluster/member.ts";
import { agreedLeader, statusOf } from "../../support/cluster/observe.ts";

/** A test, or the file itself. */
export interface Teardown {
  after(end: () => unknown): void;
}

interface Ports {
  readonly client: string;
  readonly peer: string;
}

async function freePorts(): Promise<Ports> {
  const port = async () => (await freeAddress()).split(":")[1]!;
  return { client: await port(), peer: await port() };
}

export class Machines {
  /** Addresses of m1, m2 and m3. */
  readonly hosts: readonly string[] = [loopbackHost, ...otherLoopbackHosts];
  /** For a machine that moves. */
  readonly spare: string = spareLoopbackHost;
  readonly directory: string = mkdtempSync(join(tmpdir(), "etcd-machines-"));
  readonly members: ClusterMember[] = [];
  readonly #ports: Ports;
  /** Of m4, which shares the address of m1. */
  readonly #morePorts: Ports;
  readonly #ends: (() => void)[] = [];

  private constructor(ports: Ports, morePorts: Ports) {
    this.#ports = ports;
    this.#morePorts = morePorts;
  }

  static async open(t: Teardown): Promise<Machines> {
    const machines = new Machines(await freePorts(), await freePorts());
    t.after(() => machines.dispose());
    return machines;
  }

  get ports(): string[] {
    return ["--client-port", this.#ports.client, "--peer-port", this.#ports.peer];
  }

  /** The settings file of this machine. */
  fileOf(name: string): string {
    return join(this.directory, name, "etcd.conf");
  }

  /** `host:port` for clients. */
  endpointOf(name: string): string {
    return `${this.#hostOf(name)}:${this.#portsOf(name).client}`;
  }

  /** A machine without a member yet. */
  async add(name: string, spec: Partial<MemberSpec> = {}): Promise<ClusterMember> {
    const host = this.#hostOf(name);
    const { client, peer } = this.#portsOf(name);
    const place = { client: `${host}:${client}`, peer: `${host}:${peer}`, launcher: [] };
    // Upstream etcd uses another configuration file format.
    const file = spec.kind === "upstream" ? {} : { settingsFile: this.fileOf(name) };
    const member = await ClusterMember.create({ kind: "appliance", name, place, ...file, ...spec });
    this.members.push(member);
    return member;
  }

  /** With its settings, which may have another address than before. */
  async restart(name: string): Promise<void> {
    const member = this.members.findLast((one) => one.name === name)!;
    await member.stop();
    const text = readFileSync(this.fileOf(name), "utf8");
    const { hostname } = new URL(/^ETCD_INITIAL_ADVERTISE_PEER_URLS="?([^"\n]*)/m.exec(text)![1]!);
    const isMoved = new URL(member.peerUrl).hostname !== hostname;
    (isMoved ? await this.moved(member, hostname) : member).start();
  }

  /** The same member, with its data and settings, on a machine that has moved. */
  moved(member: ClusterMember, host: string): Promise<ClusterMember> {
    const { dataDir, isUpstream, name, tls } = member;
    const [client, peer] = [member.clientUrl, member.peerUrl].map((url) => {
      return `${host}:${new URL(url).port}`;
    }) as [string, string];
    return this.add(name, {
      kind: isUpstream ? "upstream" : "appliance",
      place: { client, peer, launcher: [] },
      args: ["--data-dir", dataDir],
      ...(tls === undefined ? {} : { tls }),
    });
  }

  /** Flags of `etcdctl init` on this machine. */
  placeOf(member: ClusterMember): string[] {
    return ["--file", this.fileOf(member.name), "--data-dir", join(member.dataDir, "data")];
  }

  /** For a new cluster of all machines. */
  writeSettings({ clientUrl, dataDir, name, peerUrl }: ClusterMember): void {
    const list = this.members.map(({ initialEntry }) => initialEntry).join(",");
    const lines = [
      `ETCD_NAME=${name}`,
      `ETCD_DATA_DIR=${join(dataDir, "data")}`,
      `ETCD_LISTEN_CLIENT_URLS=${clientUrl}`,
      `ETCD_ADVERTISE_CLIENT_URLS=${clientUrl}`,
      `ETCD_LISTEN_PEER_URLS=${peerUrl}`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${peerUrl}`,
      `ETCD_INITIAL_CLUSTER=${list}`,
      "ETCD_INITIAL_CLUSTER_STATE=new",
    ];
    const file = this.fileOf(name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${lines.join("\n")}\n`);
  }

  /** Starts a new cluster of all machines. */
  async startCluster(): Promise<void> {
    for (const member of this.members) {
      this.writeSettings(member);
      member.start();
    }
    await this.ready();
  }

  async ready(): Promise<void> {
    await Promise.all(this.running.map((member) => member.ready()));
    for (const member of this.running) {
      // A client that tried while the member was starting fails its calls until its backoff ends.
      member.id = (await eventually(`${member.name} responds`, () => statusOf(member))).header!.memberId;
    }
  }

  get running(): readonly ClusterMember[] {
    return this.members.filter((member) => member.isRunning);
  }

  leader(): Promise<ClusterMember> {
    return eventually("all members name one leader", () => agreedLeader(this.running));
  }

  beforeEnd(end: () => void): void {
    this.#ends.push(end);
  }

  async dispose(): Promise<void> {
    for (const end of this.#ends) end();
    await Promise.all(this.members.map((member) => member.dispose()));
    rmSync(this.directory, { recursive: true, force: true });
  }

  #hostOf(name: string): string {
    return this.hosts[(Number(name.slice(1)) - 1) % this.hosts.length]!;
  }

  #portsOf(name: string): Ports {
    return name === "m4" ? this.#morePorts : this.#ports;
  }
}
