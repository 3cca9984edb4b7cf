// Members as services, and `etcdctl restore` for them.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { reservePort } from "../../../src/platform/base/testing/reserve-port.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../addresses.ts";
import { eventually } from "../cluster/eventually.ts";
import type { CommandResult, Conversation } from "../command.ts";
import { type ClientTls, EtcdClient } from "../etcd-client.ts";
import { getText } from "../get-text.ts";
import { ownCommand } from "../own-command.ts";
import { Host, hangTimeout, type Ports } from "./host.ts";
import type { ServiceManager } from "./service-manager.ts";

const kv = services["etcdserverpb.KV"];

/** A host with a service and hand-written settings. */
export class ServiceHost extends Host {
  readonly client: string = `${this.address}:${this.ports.client}`;
  readonly peer: string = `${this.address}:${this.ports.peer}`;
  readonly dataDir: string = this.at("data");
  readonly settingsFile: string = this.at("etcd.conf");
  readonly #tls: ClientTls | undefined;

  private constructor(name: string, ports: Ports, { directory, services, tls, env }: Place) {
    const installation = { command: ownCommand, env: { ...services.env, ...env } };
    super({ name, address: loopbackHost, ports, directory: join(directory, name), installation });
    this.#tls = tls;
    services.add(this);
  }

  /** The machines of one cluster, whose services run. */
  static async start(names: readonly string[], place: Place): Promise<ServiceHost[]> {
    const machines: ServiceHost[] = [];
    for (const name of names) {
      machines.push(new ServiceHost(name, { client: await reservePort(), peer: await reservePort() }, place));
    }
    const all = machines.map(({ name, peer }) => `${name}=http://${peer}`).join(",");
    const scheme = place.tls === undefined ? "http" : "https";
    for (const { name, client, peer, dataDir, settingsFile } of machines) {
      const settings = {
        ETCD_NAME: name,
        ETCD_DATA_DIR: dataDir,
        ETCD_LISTEN_CLIENT_URLS: `${scheme}://${client}`,
        ETCD_ADVERTISE_CLIENT_URLS: `${scheme}://${client}`,
        ETCD_LISTEN_PEER_URLS: `http://${peer}`,
        ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${peer}`,
        ETCD_INITIAL_CLUSTER: all,
        ...place.settings,
      };
      const lines = Object.entries(settings).map(([variable, value]) => `${variable}=${value}\n`);
      await writeFile(settingsFile, lines.join(""));
    }
    await Promise.all(machines.map(({ name }) => place.services.run("start", name)));
    await Promise.all(machines.map((machine) => machine.healthy()));
    return machines;
  }

  async healthy(): Promise<void> {
    const tls = this.#tls;
    const url = `${tls === undefined ? "http" : "https"}://${this.client}/health`;
    const isHealthy = async () => (await getText(url, tls === undefined ? {} : { tls }))?.status === 200;
    await eventually(`${this.name} is healthy`, isHealthy, hangTimeout);
  }

  /** `etcdctl restore` for this machine, as it runs. */
  restoring(...args: readonly string[]): Conversation {
    return this.begin(["restore", "--file", this.settingsFile, "--service", this.name, "--yes", ...args]);
  }

  restore(...args: readonly string[]): Promise<CommandResult> {
    return this.restoring(...args).end(60_000);
  }

  /** All keys with their values and versions, and the revision. */
  async content(): Promise<{ readonly keys: readonly string[]; readonly revision: number }> {
    const client = new EtcdClient(this.client);
    try {
      const everything = Buffer.from([0]);
      const request = etcdserverpb.RangeRequest.create({ key: everything, rangeEnd: everything });
      const { kvs, header } = await client.request(kv.Range, request);
      const keys = kvs.map(({ key, value, version }) => `${key}=${value} (${version})`);
      return { keys, revision: header!.revision };
    } finally {
      client.close();
    }
  }

  /** @returns the revision */
  async put(key: string, value: string): Promise<number> {
    const client = new EtcdClient(this.client);
    try {
      const [name, bytes] = [key, value].map((text) => Buffer.from(text)) as [Buffer, Buffer];
      const request = etcdserverpb.PutRequest.create({ key: name, value: bytes });
      return (await client.request(kv.Put, request)).header!.revision;
    } finally {
      client.close();
    }
  }
}

interface Place {
  readonly directory: string;
  readonly services: ServiceManager;
  readonly settings?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** Clients connect so, with the settings that belong to it. */
  readonly tls?: ClientTls;
}
