// Three members with TLS, users and the default election timeout, and many simulated proxies.
import { readFileSync } from "node:fs";
import type { CaState } from "../../src/admin/certs/ca-state.ts";
import { readMetrics } from "../../src/admin/server-metrics.ts";
import { RealClock } from "../../src/platform/host/index.ts";
import type { Teardown } from "../../test/admin/cluster/machines.ts";
import { dayMs, Site } from "../../test/lifecycle/site.ts";
import { eventually } from "../../test/support/cluster/eventually.ts";
import { type SimulatedProxy, simulateProxy } from "./simulated-proxy.ts";

const polling = { withinMs: 180_000, everyMs: 500 };

export class Fleet {
  readonly #site: Site;
  readonly #proxies: SimulatedProxy[] = [];

  /** The proxies have their certificates, and do not run yet. */
  static async create(t: Teardown, size: number): Promise<Fleet> {
    const site = await Site.create(t);
    const fleet = new Fleet(site);
    t.after(() => Promise.all(fleet.#proxies.map((proxy) => proxy.close())));
    await Promise.all([site.proxy, ...site.members].map((host) => host.stop()));
    for (const host of site.members) host.start({ ETCD_ELECTION_TIMEOUT: "" });
    await site.waitUntilHealthy();
    const names = Array.from({ length: size }, (_, at) => `web${at}`);
    const hosts = names.map((name, at) => `${name}=127.1.${at >> 8}.${at & 255}`).join();
    await site.members[0]!.ctl("cluster", "add-proxy", hosts, "--out", site.proxy.directory, "--yes");
    const clock = Object.assign(new RealClock(), { wallMs: () => site.nowMs });
    for (const name of names) fleet.#proxies.push(await simulateProxy(site.proxy.at(`${name}.join`), clock));
    return fleet;
  }

  private constructor(site: Site) {
    this.#site = site;
  }

  /** Starts or restarts all proxies at once. Resolves when each uses all members. */
  async restartAll(): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy.restart()));
    const areConnected = async () => this.#proxies.every((proxy) => proxy.countMembers() === 3) || undefined;
    await eventually("all proxies use all members", areConnected, polling);
  }

  /** Makes the certificates of all proxies and members due at once. Resolves when the proxies use new ones. */
  async renewAll(): Promise<void> {
    this.#site.advanceClock(250);
    await this.waitUntilConfirmed();
  }

  /** Waits until every member has recorded that every proxy uses a fresh certificate. */
  async waitUntilConfirmed(): Promise<void> {
    const { members, nowMs } = this.#site;
    const probe = async (): Promise<true> => {
      for (const host of members) {
        const { issued } = JSON.parse(readFileSync(host.at("pki/authority.json"), "utf8")) as CaState;
        const fresh = issued.filter((one) => one.confirmedStep !== undefined && Date.parse(one.from) > nowMs - dayMs);
        const { size } = new Set(fresh.map(({ name }) => name).filter((name) => name.startsWith("web")));
        if (size < this.#proxies.length) throw new Error(`${host.name} knows of ${size}`);
      }
      return true;
    };
    await eventually("all proxies use fresh certificates", probe, polling);
  }

  /** The members' terms, which every election raises. */
  async readTerms(): Promise<string[]> {
    const statuses = await this.#site.members[0]!.ctl("endpoint", "status", "--cluster", "-w", "json");
    return statuses.match(/"raftTerm":\d+/g)!;
  }

  async countConnected(): Promise<number> {
    const listed = await this.#site.members[0]!.ctl("cluster", "proxies", "-w", "json");
    return listed.match(/"isConnected":true/g)?.length ?? 0;
  }

  /** The mean of the members. Call it before `renewAll`, whose certificates are not valid yet for this process. */
  async readMetric(name: string): Promise<number> {
    let sum = 0;
    for (const host of this.#site.members) {
      const identity = host.at("pki", `${host.name}-admin.pem`);
      const tls = { caFile: host.at("pki/ca.crt"), certFile: identity, keyFile: identity };
      sum += (await readMetrics({ endpoints: [host.clientUrl], tls }, 5_000)).get(name)!;
    }
    return sum / this.#site.members.length;
  }
}
