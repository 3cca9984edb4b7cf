import { healthyLink } from "../world/network.ts";
import { Host } from "./host.ts";
import { shareCa } from "./shared-ca.ts";
import { World } from "./world.ts";

/** Loopback, so that a request that escapes the simulation stays on this machine. */
export const addressOf = (number: number): string => `127.97.0.${number}`;

const pollIntervalMs = 100;
/** Members reread their certificates, and exchange the CA. */
const reloadIntervalMs = 2_000;

/** The machines, and what connects them. */
export class Site extends World {
  readonly hosts: Host[] = [];
  /** What the links were last computed from. */
  #linked: readonly unknown[] = [];

  constructor(seed: number, print?: (line: string) => void) {
    super(seed, print);
    this.#every(pollIntervalMs, () => this.#poll());
    this.#every(reloadIntervalMs, () => shareCa(this.hosts));
  }

  addHost(name: string, address: string): Host {
    this.hosts.push(new Host(this, { name, address }));
    return this.hosts.at(-1)!;
  }

  /** The machine that has this address now. */
  at(address: string): Host | undefined {
    return this.hosts.findLast(({ addresses }) => addresses.includes(address));
  }

  find(memberId: bigint): Host | undefined {
    return this.hosts.find((host) => host.memberId === memberId);
  }

  /** As with rafthttp, two members are connected if either can dial a peer URL that it has for the other. */
  #poll(): void {
    const { hosts, network, streams } = this;
    streams.sweep();
    for (const host of hosts) host.poll();
    const running = hosts.filter(({ member }) => member !== undefined);
    // Reading the certificates at every poll would take most of the time of a run.
    const state = [
      Math.floor(this.loop.nowMs / reloadIntervalMs),
      ...running.flatMap((one) => [one.members, one.starts, one.addresses.length]),
    ];
    if (state.length === this.#linked.length && state.every((part, at) => part === this.#linked[at])) return;
    this.#linked = state;
    for (const from of running) {
      for (const to of running.filter((other) => other !== from)) {
        const isCut = !(from.canDial(to) || to.canDial(from));
        const ids = [from.memberId!, to.memberId!] as const;
        if (network.isCut(...ids) !== isCut) network.setLink(...ids, { ...healthyLink, isCut });
      }
    }
  }

  #every(intervalMs: number, run: () => void): void {
    this.loop.after(intervalMs, () => {
      run();
      this.#every(intervalMs, run);
    });
  }
}
