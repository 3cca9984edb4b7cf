// A network for the hosts of one cluster: members, clients and proxies. Each host has its own namespace with two
// interfaces: one leads to the other hosts, through a switch that loses, delays and filters frames as the test requires
// (wire.py), and one to the test, whatever happens between the hosts.
//
//   this process ── 198.18.x.4/30  ── host 1 ── 10.77.0.1 ──┐
//                └─ 198.18.x.8/30  ── host 2 ── 10.77.0.2 ──┼─ switch
//                └─ 198.18.x.12/30 ── host 3 ── 10.77.0.3 ──┘

import { type ChildProcess, spawn } from "node:child_process";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { testSeed } from "../../../../src/platform/base/testing/test-run.ts";
import { withDnsZone } from "../../dns-server.ts";
import { findPython } from "../../python.ts";
import type { MemberPlace } from "../member.ts";
import { deleteLeftovers, deleteNamespaces, freeSubnet, inNamespace, ip } from "./ip.ts";

const prefix = "etcd-cluster";
// Each host has all ports to itself.
export const clientPort = 2379;
export const peerPort = 2380;
const wireProgram = fileURLToPath(new URL("wire.py", import.meta.url));

/** What happens to frames from one host to another. */
export interface Link {
  /** Share of the frames that are lost: 1 is all. */
  readonly loss?: number;
  readonly delayMs?: number;
  readonly megabitsPerSecond?: number;
  /** Filters TCP. A NAT that has forgotten its entries affects only the connections that are already established. */
  readonly firewall?: { readonly connections: "all" | "established"; readonly action: "drop" | "reject" };
}

interface NetworkHost {
  /** Resolves to `address` after `serveNames`. */
  readonly name: string;
  /** At the switch. */
  readonly address: string;
  /** For this process. */
  readonly directAddress: string;
  /** Command that starts a program on this host. */
  readonly launcher: readonly string[];
}

/** Names are not reused, as the kernel takes some time to clean up a namespace. */
let networksMade = 0;

export class Network {
  /** Part of all names: the process, and the number of its network. */
  readonly #name = `${process.pid}-${++networksMade}`;
  readonly #size: number;
  readonly #subnet: string;
  readonly #wire: ChildProcess;
  readonly #deleteAtExit = (): void => this.#delete();
  readonly #resolvers = new Map<number, readonly string[]>();
  readonly #nameDelaysMs = new Map<string, number>();
  #rules: Record<string, Link> = {};
  #answered = (): void => undefined;

  private constructor(size: number) {
    this.#size = size;
    deleteLeftovers(prefix);
    this.#subnet = freeSubnet();
    process.once("exit", this.#deleteAtExit);
    try {
      ip([`netns add ${this.#wireNamespace}`]);
      for (const number of this.#numbers) this.#addHost(number);
    } catch (error) {
      this.#delete();
      throw error;
    }
    const [program, ...args] = [
      ...inNamespace(this.#wireNamespace),
      findPython(),
      wireProgram,
      `${testSeed}`,
      ...this.#numbers.map(portOf),
    ];
    this.#wire = spawn(program!, args, { stdio: ["pipe", "pipe", "inherit"] });
    this.#wire.stdout!.on("data", () => this.#answered());
  }

  /** At first everybody reaches everybody. The caller disposes of it after the members. */
  static async create(size: number): Promise<Network> {
    const network = new Network(size);
    await network.#answer();
    return network;
  }

  /** A member on host `number`, counted from 1. Its peers reach it through the switch, and its clients directly. */
  place(number: number): MemberPlace {
    const { directAddress, address, launcher } = this.host(number);
    return { client: `${directAddress}:${clientPort}`, peer: `${address}:${peerPort}`, launcher };
  }

  host(number: number): NetworkHost {
    return {
      name: `host${number}.etcd.test`,
      address: `10.77.0.${number}`,
      directAddress: `${this.#subnet}.${4 * number + 2}`,
      launcher: [...inNamespace(this.#namespaceOf(number)), ...(this.#resolvers.get(number) ?? [])],
    };
  }

  /** Programs that are launched from now on resolve the names of the hosts. Their queries bypass the switch. */
  async serveNames(t: TestContext): Promise<void> {
    const hosts = this.#numbers.map((number) => this.host(number));
    const a = Object.fromEntries(hosts.map(({ name, address }) => [name, address]));
    const delayMs = (name: string) => this.#nameDelaysMs.get(name) ?? 0;
    for (const number of this.#numbers) {
      const serverAddress = `${this.#subnet}.${4 * number + 1}`;
      this.#resolvers.set(number, await withDnsZone(t, { a, srv: {}, serverAddress, delayMs }));
    }
  }

  /** Delays the DNS responses for the name of this host. With Infinity there are none. */
  delayName(number: number, delayMs: number): void {
    this.#nameDelaysMs.set(this.host(number).name, delayMs);
  }

  /** Sets what happens to frames from one host to another. */
  async oneWay(from: number, to: number, link: Link): Promise<void> {
    await this.#apply({ ...this.#rules, [linkOf(from, to)]: link });
  }

  /** Sets what happens to frames between all hosts. */
  async everywhere(link: Link): Promise<void> {
    const rules: Record<string, Link> = {};
    for (const from of this.#numbers) {
      for (const to of this.#numbers) rules[linkOf(from, to)] = link;
    }
    await this.#apply(rules);
  }

  /** Sets what happens to frames in both directions between this host and others, by default all. */
  async around(
    number: number,
    { others = this.#numbers, ...link }: Link & { others?: readonly number[] },
  ): Promise<void> {
    const rules = { ...this.#rules };
    for (const other of others) {
      rules[linkOf(number, other)] = link;
      rules[linkOf(other, number)] = link;
    }
    await this.#apply(rules);
  }

  async isolate(number: number): Promise<void> {
    await this.around(number, { loss: 1 });
  }

  async heal(): Promise<void> {
    this.#nameDelaysMs.clear();
    await this.#apply({});
  }

  dispose(): void {
    process.removeListener("exit", this.#deleteAtExit);
    this.#wire.kill("SIGKILL");
    this.#delete();
  }

  get #numbers(): readonly number[] {
    return Array.from({ length: this.#size }, (_, place) => place + 1);
  }

  async #apply(rules: Record<string, Link>): Promise<void> {
    this.#rules = rules;
    const response = this.#answer();
    this.#wire.stdin!.write(`${JSON.stringify(rules)}\n`);
    await response;
  }

  #answer(): Promise<void> {
    return new Promise((resolve, reject) => {
      const ended = () => reject(new Error("the switch between the hosts ended"));
      this.#wire.once("exit", ended);
      this.#answered = () => {
        this.#wire.removeListener("exit", ended);
        resolve();
      };
    });
  }

  #delete(): void {
    const own = this.#numbers.map((number) => this.#namespaceOf(number));
    deleteNamespaces([...own, this.#wireNamespace]);
  }

  get #wireNamespace(): string {
    return `${prefix}-${this.#name}-wire`;
  }

  #namespaceOf(number: number): string {
    return `${prefix}-${this.#name}-${number}`;
  }

  #addHost(number: number): void {
    const namespace = this.#namespaceOf(number);
    const outside = `ec${this.#name}-${number}`;
    const port = portOf(number);
    ip([
      `netns add ${namespace}`,
      `link add ${outside} type veth peer name client netns ${namespace}`,
      `link add ${port} netns ${this.#wireNamespace} type veth peer name peer netns ${namespace}`,
      `address add ${this.#subnet}.${4 * number + 1}/30 dev ${outside}`,
      `link set ${outside} up`,
    ]);
    ip([`link set ${port} up`], this.#wireNamespace);
    ip(
      [
        "link set lo up",
        `address add ${this.#subnet}.${4 * number + 2}/30 dev client`,
        "link set client up",
        `address add 10.77.0.${number}/24 dev peer`,
        // One packet per frame: otherwise several would be lost at once.
        "link set peer gso_max_segs 1 up",
      ],
      namespace,
    );
  }
}

const portOf = (number: number): string => `w${number}`;
const linkOf = (from: number, to: number): string => `${portOf(from)}>${portOf(to)}`;
