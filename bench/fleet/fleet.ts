// Three members with TLS, users and the default election timeout, and many simulated proxies.
import { readFileSync } from "node:fs";
import type { CaState } from "../../src/admin/certs/ca-state.ts";
import { RealClock } from "../../src/platform/host/index.ts";
import type { Teardown } from "../../test/admin/cluster/machines.ts";
import { dayMs, Site } from "../../test/lifecycle/site.ts";
import { eventually } from "../../test/support/cluster/eventually.ts";
import { Application } from "./application.ts";
import { type SimulatedProxy, simulateProxy } from "./simulated-proxy.ts";

const polling = { withinMs: 180_000, everyMs: 500 };
/** The proxies share one thread, so more of them at once would time out on their own handshakes. */
const waveSize = 200;

export class Fleet {
  readonly #site: Site;
  readonly #proxies: SimulatedProxy[] = [];
  readonly #applications: Application[] = [];

  /** The proxies have their certificates, and do not run yet. */
  static async create(t: Teardown, size: number): Promise<Fleet> {
    const site = await Site.create(t);
    const fleet = new Fleet(site);
    t.after(() => Promise.all([...fleet.#applications, ...fleet.#proxies].map((one) => one.close())));
    await Promise.all([site.proxy, ...site.members].map((host) => host.stop()));
    for (const host of site.members) host.start({ ETCD_ELECTION_TIMEOUT: "" });
    await site.waitUntilHealthy();
    const names = Array.from({ length: size }, (_, at) => `web${at}`);
    const hosts = names.map((name, at) => `${name}=127.1.${at >> 8}.${at & 255}`);
    for (const some of split(hosts, 1_000)) {
      await site.members[0]!.ctl("cluster", "add-proxy", some.join(), "--out", site.proxy.directory, "--yes");
    }
    const clock = Object.assign(new RealClock(), { wallMs: () => site.nowMs });
    for (const name of names) fleet.#proxies.push(await simulateProxy(site.proxy.at(`${name}.join`), clock));
    return fleet;
  }

  private constructor(site: Site) {
    this.#site = site;
  }

  get memberPids(): number[] {
    return this.#site.members.map(({ pid }) => pid);
  }

  /** Starts a proxy as a process with the default settings, and returns its PID. */
  startRealProxy(): number {
    this.#site.proxy.start({ ETCD_PROXY_REFRESH_INTERVAL: "", APPLIANCE_NODE_OPTIONS: "" });
    return this.#site.proxy.pid;
  }

  /** Starts or restarts all proxies, `waveSize` at once. Resolves when each uses all members. */
  async restartAll(): Promise<void> {
    for (const wave of split(this.#proxies, waveSize)) {
      await Promise.all(wave.map((proxy) => proxy.restart()));
      const areConnected = async () => wave.every((proxy) => proxy.countMembers() === 3) || undefined;
      await eventually("all proxies use all members", areConnected, polling);
    }
  }

  /** Gives each proxy a client with a watch and a lease of 60 s. They have no user, so authentication is disabled. */
  async startApplications(): Promise<void> {
    await this.#site.members[0]!.ctl("auth", "disable");
    for (const wave of split(this.#proxies, waveSize)) {
      const applications = wave.map((proxy) => new Application(proxy.connect()));
      this.#applications.push(...applications);
      await Promise.all(applications.map((one) => one.start({ ttlSeconds: 60 })));
    }
  }

  /**
   * Kills all members and starts them again. Resolves when every application has had a new event and a renewal.
   * @returns the number of leaders that were elected
   */
  async restartCluster(): Promise<number> {
    const { members } = this.#site;
    const countLeaders = () => members.flatMap(({ log }) => log.text.match(/became leader/g) ?? []).length;
    await Promise.all(members.map((host) => host.kill()));
    const before = countLeaders();
    for (const host of members) host.start({ ETCD_ELECTION_TIMEOUT: "" });
    await eventually("a put succeeds", () => members[0]!.ctl("put", "/services/restarted", "0"), polling);
    const renewals = this.#applications.map((one) => one.renewals);
    for (const one of this.#applications) one.renew();
    const probe = async (): Promise<true> => {
      const waiting = this.#applications.filter(
        (one, at) => one.delaysMs.length === 0 || one.renewals === renewals[at],
      );
      if (waiting.length > 0) throw new Error(`${waiting.length} are not`);
      return true;
    };
    await eventually("all applications are served", probe, polling);
    return countLeaders() - before;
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
}

function* split<T>(all: readonly T[], size: number): Generator<T[]> {
  for (let at = 0; at < all.length; at += size) yield all.slice(at, at + size);
}
