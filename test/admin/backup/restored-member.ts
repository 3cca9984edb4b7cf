// Members as services, and `etcdctl restore` for them.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { type CommandResult, Conversation } from "../../support/command.ts";
import { type ClientTls, EtcdClient } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { ownCommand } from "../../support/own-command.ts";
import type { ServiceManager } from "./service-manager.ts";

const kv = services["etcdserverpb.KV"];

/** One machine: settings file, data directory and service. */
export class Machine {
  readonly name: string;
  readonly client: string;
  readonly peer: string;
  readonly dataDir: string;
  readonly settingsFile: string;
  readonly #services: ServiceManager;
  readonly #tls: ClientTls | undefined;

  private constructor(name: string, addresses: readonly [string, string], place: Place) {
    [this.name, [this.client, this.peer]] = [name, addresses];
    this.dataDir = join(place.directory, name);
    this.settingsFile = join(place.directory, `${name}.conf`);
    this.#services = place.services;
    this.#tls = place.tls;
  }

  /** The machines of one cluster, whose services run. */
  static async start(names: readonly string[], place: Place): Promise<Machine[]> {
    const machines: Machine[] = [];
    for (const name of names) {
      machines.push(new Machine(name, [await freeAddress(), await freeAddress()], place));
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
      place.services.add(name, settingsFile);
    }
    await Promise.all(machines.map(({ name }) => place.services.run("start", name)));
    await Promise.all(machines.map((machine) => machine.healthy()));
    return machines;
  }

  async healthy(): Promise<void> {
    for (;;) {
      const tls = this.#tls;
      const url = `${tls === undefined ? "http" : "https"}://${this.client}/health`;
      const health = await getText(url, tls === undefined ? {} : { tls });
      if (health?.status === 200) return;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  /** `etcdctl restore` for this machine, as it runs. */
  restoring(...args: readonly string[]): Conversation {
    const [program, ...before] = ownCommand("etcdctl");
    const own = ["--file", this.settingsFile, "--service", this.name, "--yes"];
    return new Conversation(program, [...before, "restore", ...own, ...args], { env: this.#services.env });
  }

  restore(...args: readonly string[]): Promise<CommandResult> {
    const running = this.restoring(...args);
    running.endInput();
    return running.end(60_000);
  }

  /** All keys with their values and versions, and the revision. */
  async content(): Promise<{ readonly keys: readonly string[]; readonly revision: number }> {
    const client = new EtcdClient(this.client);
    try {
      const everything = Buffer.from([0]);
      const request = etcdserverpb.RangeRequest.create({ key: everything, rangeEnd: everything });
      const { kvs, header } = await client.ask(kv.Range, request);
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
      return (await client.ask(kv.Put, request)).header!.revision;
    } finally {
      client.close();
    }
  }
}

interface Place {
  readonly t: TestContext;
  readonly directory: string;
  readonly services: ServiceManager;
  readonly settings?: Readonly<Record<string, string>>;
  /** Clients connect so, with the settings that belong to it. */
  readonly tls?: ClientTls;
}
